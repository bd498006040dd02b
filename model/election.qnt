// Members elect one step, and end their epoch with it (docs/spec/elections.md#safety-and-liveness).
//
// The line is left out: a member may sign any step in any order, and may find any elected member silent or outbid.
// handover.qnt shows that an epoch ends once a quorum approves the decided change. Faulty members send everything.
module election {
  import committee.* from "./committee"

  pure val PERIODS = 1.to(2)
  pure val ELECTED = Set(2, 3)
  pure val NOBODY = -1

  // Honest members whose L1 node shows a bond that does not exist.
  pure val MISLED = Set(0)

  // There is one candidate, and a seat has stake 1.
  type Step = { period: int, leaver: Member, hasNewcomer: bool }

  pure val STEPS: Set[Step] = tuples(PERIODS, ELECTED.union(Set(NOBODY))).fold(Set(), (found, p) =>
    found.union(Set(false, true).map(b => { period: p._1, leaver: p._2, hasNewcomer: b }))
  ).filter(x => x.hasNewcomer or (x.leaver != NOBODY and N > 4))

  type Node = {
    ballots: Set[Step], // that it has signed
    held: Set[Step],    // the motions that it has made durable
    votes: Set[Step],   // in its DAG headers of rounds that are not ordered yet
    approves: bool,
  }

  type State = {
    period: int,
    bonded: Set[int],     // the periods whose snapshot has the candidate's bond
    up: Set[Member],      // of the honest ones
    readers: Set[Member], // whose L1 node answers
    nodes: Member -> Node,
    decided: Set[Step],   // at most one
    // Only the properties read these two.
    stoppedLate: Set[Member], // they stopped after the first ballot
    unbonded: Set[Step],      // they got a vote while the newcomer had no bond
  }

  var s: State

  // ---- The rules ----

  pure def isNextQuorum(x: Step, members: Set[Member], newcomerStake: int): bool = {
    pure val total = stakeOf(MEMBERS.exclude(Set(x.leaver))) + (if (x.hasNewcomer) 1 else 0)
    stakeOf(members.exclude(Set(x.leaver))) + newcomerStake >= total - (total - 1) / 3
  }

  pure def passesGuard(x: Step, heard: Set[Member]): bool = isNextQuorum(x, heard, 0)

  def withFaulty(does: Node => bool): Set[Member] = FAULTY.union(HONEST.filter(m => does(s.nodes.get(m))))

  def isValid(x: Step): bool = isQuorum(withFaulty(node => node.ballots.contains(x)))
  def isCurrent(x: Step): bool = x.period == s.period

  def isJustified(m: Member, x: Step): bool =
    s.readers.contains(m) and (x.hasNewcomer implies (s.bonded.contains(x.period) or MISLED.contains(m)))

  def mayTake(x: Step): bool = isValid(x) and (isCurrent(x) or s.decided.contains(x))
  def mayApprove(m: Member): bool = s.decided.exists(x => s.nodes.get(m).held.contains(x))

  // ---- Members ----

  action change(m: Member, node: Node): bool = all { s.up.contains(m), s' = { ...s, nodes: s.nodes.set(m, node) } }

  action sign(m: Member, x: Step, heard: Set[Member]): bool = all {
    x.period == s.period and isJustified(m, x),
    heard.subseteq(s.up.union(FAULTY)) and passesGuard(x, heard),
    change(m, { ...s.nodes.get(m), ballots: s.nodes.get(m).ballots.union(Set(x)) }),
  }

  // A faulty member may have completed the motion, and shows it to whom it likes.
  action take(m: Member, x: Step): bool =
    all { mayTake(x), change(m, { ...s.nodes.get(m), held: s.nodes.get(m).held.union(Set(x)) }) }

  action vote(m: Member, x: Step): bool = all {
    s.up.contains(m) and s.decided == Set() and isCurrent(x),
    s.nodes.get(m).held.contains(x) and isQuorum(withFaulty(node => node.held.contains(x))),
    s' = { ...s,
      nodes: s.nodes.setBy(m, node => { ...node, votes: node.votes.union(Set(x)) }),
      unbonded: if (x.hasNewcomer and not(s.bonded.contains(s.period))) s.unbonded.union(Set(x)) else s.unbonded },
  }

  // The member orders the rounds of its votes, and they have decided nothing.
  action orderVotes(m: Member): bool = all { s.decided == Set(), change(m, { ...s.nodes.get(m), votes: Set() }) }

  action forget(m: Member, x: Step): bool = all {
    x.period < s.period,
    not(s.nodes.get(m).votes.contains(x)),
    change(m, { ...s.nodes.get(m), held: s.nodes.get(m).held.exclude(Set(x)) }),
  }

  action approve(m: Member): bool = all { mayApprove(m), change(m, { ...s.nodes.get(m), approves: true }) }

  // ---- Ordering, time and faults ----

  action decide(x: Step): bool = all {
    s.decided == Set(),
    exceedsF(withFaulty(node => node.votes.contains(x))),
    s' = { ...s, decided: Set(x) },
  }

  action nextPeriod(p: int): bool = all { p == s.period + 1, s' = { ...s, period: p } }

  action stop(m: Member): bool = s' = { ...s,
    up: s.up.exclude(Set(m)),
    stoppedLate: if (s.up.contains(m) and HONEST.exists(k => s.nodes.get(k).ballots != Set())) s.stoppedLate.union(Set(m))
      else s.stoppedLate }

  action start(m: Member): bool = s' = { ...s, up: s.up.union(Set(m)) }

  action setReaders(members: Set[Member]): bool = s' = { ...s, readers: members }

  action begin(bonded: Set[int]): bool = s' = {
    period: 1,
    bonded: bonded,
    up: HONEST,
    readers: HONEST,
    nodes: HONEST.mapBy(_ => { ballots: Set(), held: Set(), votes: Set(), approves: false }),
    decided: Set(),
    stoppedLate: Set(),
    unbonded: Set(),
  }

  action init = {
    nondet bonded = PERIODS.powerset().oneOf()
    begin(bonded)
  }

  action step = {
    nondet m = HONEST.oneOf()
    nondet x = STEPS.oneOf()
    nondet members = MEMBERS.powerset().oneOf()
    any {
      sign(m, x, members), take(m, x), vote(m, x), orderVotes(m), forget(m, x), approve(m),
      decide(x), nextPeriod(x.period), stop(m), start(m), setReaders(members),
    }
  }

  // ---- Properties ----

  // The newcomer need never start: no fault from before the ballots is missing from the count.
  val quorumWithoutNewcomer = s.decided.forall(x => isNextQuorum(x, s.up.union(s.stoppedLate).union(FAULTY), 0))

  val newcomerIsBonded = s.decided.intersect(s.unbonded) == Set()

  // No running member can take the decided motion from another, or approve it. Faulty members are silent.
  val isQuiet = s.up.forall(m => and {
    s.decided.forall(x => (mayTake(x) and s.up.exists(k => s.nodes.get(k).held.contains(x))) implies
      s.nodes.get(m).held.contains(x)),
    mayApprove(m) implies s.nodes.get(m).approves,
  })

  val approvalIsDue = s.decided != Set() and isQuorum(s.up) and isQuiet

  // Whatever the time is, and whichever L1 nodes answer.
  val stepEndsEpoch = approvalIsDue implies isQuorum(s.up.filter(m => s.nodes.get(m).approves))

  // ---- States that must be reachable ----

  val seatAdded = s.decided.exists(x => x.leaver == NOBODY)
  val stoppedMemberReplaced = s.decided.exists(x => x.hasNewcomer and HONEST.contains(x.leaver) and
    not(s.up.union(s.stoppedLate).contains(x.leaver)))
  val memberRemoved = s.decided.exists(x => not(x.hasNewcomer))
  val endsLateWithoutL1 = approvalIsDue and s.readers == Set() and s.decided.exists(x => x.period < s.period)
}
