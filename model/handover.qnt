// An epoch with two namespaces ends (docs/spec/epochs.md#safety-and-liveness).
//
// All members have the same ordering records (agreement.qnt), so there is one sequence of them, and each honest member
// has reached some round of it. A record can order anything that members have sent. Faulty members send everything.
module handover {
  import committee.* from "./committee"
  import ordering.GC_DEPTH from "./ordering"
  import closing.* from "./closing"

  pure val ROUNDS = 12
  pure val NAMESPACES = Set(0, 1)

  // Change 3 has no valid proposal.
  pure val VALID = Set(1, 2)
  pure val CHANGES = VALID.union(Set(3))

  // Batch b is of namespace b, and member b has sealed it.
  pure val BATCHES = NAMESPACES

  // The members whose signers can attest in a namespace.
  pure def signers(ns: int): Set[Member] = HONEST

  type Node = {
    last: Round,       // its last ordered round
    proposals: Set[Change],
    owed: Set[int],    // the batches that it has sealed or voted for; this is durable
    debts: Set[int],   // those that it has listed since its start
    knowsDebts: bool,
    isDrained: bool,   // it has sent a header with `drained`
    attested: Set[int], // the namespaces whose handover it has attested
  }

  type Batch = {
    header: Round,     // of the header that references it; 0: it is not sealed yet
    isPromised: bool,  // its client has the answer `certified`
    executedIn: Round, // the record that executed its number; 0: none
    isCarried: bool,
    preblocks: int,    // that have it, in both epochs
  }

  // A pre-block is known by the round of its record. Its index is its position among those of its chain.
  type Chain = { last: Round, handovers: Set[(Round, Change)] }

  type State = {
    round: Round, // of the newest record
    closing: Closing,
    nodes: Member -> Node,
    batches: int -> Batch,
    chains: int -> Chain,
    healed: Round, // from this record on, faulty members are silent and the network is timely; 0: not yet
  }

  var s: State

  // The fields of the member's own last record. Its set `drained` has no influence on what a member does.
  def seenBy(m: Member): Closing = {
    val last = s.nodes.get(m).last
    if (last < s.closing.decided) OPEN else { ...s.closing, ended: if (last < s.closing.ended) 0 else s.closing.ended }
  }

  def isExecutedAt(m: Member, b: int): bool =
    s.batches.get(b).executedIn > 0 and s.batches.get(b).executedIn <= s.nodes.get(m).last
  def approves(m: Member): bool = s.nodes.get(m).proposals.contains(seenBy(m).change)
  def isCertified(ns: int): bool = isQuorum(FAULTY.union(HONEST.filter(m => s.nodes.get(m).attested.contains(ns))))

  action change(m: Member, node: Node): bool = s' = { ...s, nodes: s.nodes.set(m, node) }

  // ---- Batches ----

  action seal(b: int, header: Round): bool = all {
    s.batches.get(b).header == 0,
    s' = { ...s,
      batches: s.batches.setBy(b, batch => { ...batch, header: header }),
      nodes: s.nodes.setBy(b, node => { ...node, owed: node.owed.union(Set(b)) }) },
  }

  action vote(m: Member, b: int): bool = {
    val node = s.nodes.get(m)
    val header = s.batches.get(b).header
    all {
      header == 1 and node.last <= GC_DEPTH or header >= max(0, node.last - GC_DEPTH) + 2,
      change(m, { ...node, owed: node.owed.union(Set(b)) }),
    }
  }

  action promise(b: int): bool = all {
    isQuorum(FAULTY.union(HONEST.filter(m => s.nodes.get(m).owed.contains(b)))),
    mayPromise(seenBy(b), s.nodes.get(b).last, s.batches.get(b).header),
    s' = { ...s, batches: s.batches.setBy(b, batch => { ...batch, isPromised: true }) },
  }

  // The next epoch executes a batch that its author carries over. carry_over.qnt has the details.
  action carry(b: int): bool = {
    val batch = s.batches.get(b)
    all {
      NAMESPACES.forall(isCertified),
      batch.header > 0 and batch.executedIn == 0 and not(batch.isCarried),
      s' = { ...s, batches: s.batches.set(b, { ...batch, isCarried: true, preblocks: min(2, batch.preblocks + 1) }) },
    }
  }

  // ---- A member's steps towards the end ----

  def canDrain(m: Member): bool = {
    val node = s.nodes.get(m)
    node.knowsDebts and reportsDrained(seenBy(m), node.last, node.debts.exists(b => not(isExecutedAt(m, b))), approves(m))
  }
  def canList(m: Member): bool = not(s.nodes.get(m).knowsDebts) and listsDebts(seenBy(m), s.nodes.get(m).last)
  def canAttest(m: Member, ns: int): bool = seenBy(m).ended > 0 and approves(m) and signers(ns).contains(m)

  action receive(m: Member, c: Change): bool =
    change(m, { ...s.nodes.get(m), proposals: s.nodes.get(m).proposals.union(Set(c)) })

  action catchUp(m: Member, r: Round): bool =
    all { r > s.nodes.get(m).last, r <= s.round, change(m, { ...s.nodes.get(m), last: r }) }

  action listDebts(m: Member): bool =
    all { canList(m), change(m, { ...s.nodes.get(m), debts: s.nodes.get(m).owed, knowsDebts: true }) }

  action drain(m: Member): bool = all { canDrain(m), change(m, { ...s.nodes.get(m), isDrained: true }) }

  action attest(m: Member, ns: int): bool =
    all { canAttest(m, ns), change(m, { ...s.nodes.get(m), attested: s.nodes.get(m).attested.union(Set(ns)) }) }

  action restart(m: Member): bool =
    all { s.healed == 0, change(m, { ...s.nodes.get(m), debts: Set(), knowsDebts: false }) }

  // ---- Ordering ----

  val proposed = HONEST.fold(Set(), (found, m) => found.union(s.nodes.get(m).proposals))
  val reported = HONEST.filter(m => s.nodes.get(m).isDrained)
  val pending = BATCHES.filter(b => s.batches.get(b).header > 0 and s.batches.get(b).executedIn == 0)

  // No honest member has anything left to do before the next record.
  val isQuiet = HONEST.forall(m => and {
    s.nodes.get(m).last == s.round,
    s.nodes.get(m).proposals == proposed,
    not(canList(m)),
    canDrain(m) implies s.nodes.get(m).isDrained,
    NAMESPACES.forall(ns => canAttest(m, ns) implies s.nodes.get(m).attested.contains(ns)),
  })

  // Honest members prefer the same proposal, and the record orders all that they have sent.
  def isTimely(ordered: Ordered, batches: Set[int]): bool = and {
    isQuiet,
    ordered.hasVertices,
    proposed.exists(c => ordered.wishes == MEMBERS.mapBy(m => if (HONEST.contains(m)) c else 0)),
    ordered.drained == reported,
    batches == pending,
  }

  action order(r: Round, ordered: Ordered, batches: Set[int], bridgeItems: Set[int]): bool = {
    val after = closingAfter(s.closing, ordered, r)
    val executed = if (ordered.hasVertices and executes(s.closing)) batches.intersect(pending) else Set()
    val kinds = NAMESPACES.mapBy(ns =>
      preblockKind(after, executed.contains(ns) or ordered.hasVertices and bridgeItems.contains(ns), r))
    all {
      r == s.round + 1,
      HONEST.forall(m => s.nodes.get(m).proposals.union(Set(0)).contains(ordered.wishes.get(m))),
      ordered.drained.subseteq(reported.union(FAULTY)),
      s.healed > 0 implies isTimely(ordered, batches),
      s' = { ...s,
        round: r,
        closing: after,
        batches: BATCHES.mapBy(b => {
          val batch = s.batches.get(b)
          if (not(executed.contains(b))) batch
          else { ...batch, executedIn: r, preblocks: min(2, batch.preblocks + if (kinds.get(b) == "ordinary") 1 else 0) }
        }),
        chains: NAMESPACES.mapBy(ns => {
          val chain = s.chains.get(ns)
          if (kinds.get(ns) == "none") chain
          else if (kinds.get(ns) == "ordinary") { ...chain, last: r }
          else { last: r, handovers: chain.handovers.union(Set((r, after.change))) }
        }) },
    }
  }

  action heal(r: Round): bool = all { s.healed == 0, proposed != Set(), r == s.round + 1, s' = { ...s, healed: r } }

  action init = s' = {
    round: 0,
    closing: OPEN,
    nodes: HONEST.mapBy(_ =>
      { last: 0, proposals: Set(), owed: Set(), debts: Set(), knowsDebts: false, isDrained: false, attested: Set() }),
    batches: BATCHES.mapBy(_ => { header: 0, isPromised: false, executedIn: 0, isCarried: false, preblocks: 0 }),
    chains: NAMESPACES.mapBy(_ => { last: 0, handovers: Set() }),
    healed: 0,
  }

  action step = {
    nondet m = HONEST.oneOf()
    nondet ns = NAMESPACES.oneOf()
    nondet r = 1.to(ROUNDS).oneOf()
    nondet c = VALID.oneOf()
    nondet hasVertices = Set(false, true).oneOf()
    nondet wishes = MEMBERS.setOfMaps(CHANGES.union(Set(0))).oneOf()
    nondet drained = MEMBERS.powerset().oneOf()
    nondet batches = BATCHES.powerset().oneOf()
    nondet bridgeItems = NAMESPACES.powerset().oneOf()
    any {
      seal(ns, r), vote(m, ns), promise(ns), carry(ns),
      receive(m, c), catchUp(m, r), listDebts(m), drain(m), attest(m, ns), restart(m),
      order(r, { hasVertices: hasVertices, wishes: wishes, drained: drained }, batches, bridgeItems),
      heal(r),
    }
  }

  // ---- Properties ----

  val handovers = NAMESPACES.fold(Set(), (found, ns) => found.union(s.chains.get(ns).handovers))

  // All chains have the same handovers, and these name one change.
  val oneChange = NAMESPACES.forall(ns => s.chains.get(ns).handovers == handovers) and
    handovers.forall(h => h._2 == s.closing.change)

  // It also holds if members of stake F + 1 are faulty, as long as the honest ones have equal records.
  val validProposal = (s.closing.ended > 0 or NAMESPACES.exists(isCertified)) implies VALID.contains(s.closing.change)

  // A handover is the last pre-block of its chain.
  val oneLastIndex = NAMESPACES.forall(ns => s.chains.get(ns).handovers.forall(h => h._1 == s.chains.get(ns).last))

  // A pre-block of the old epoch has each promised batch, so the promise does not depend on the batch's author.
  // A pre-block also has each batch whose number counts as executed, because its author will not carry it over.
  val executedOnce = BATCHES.forall(b => {
    val batch = s.batches.get(b)
    and {
      batch.preblocks <= 1,
      batch.executedIn > 0 implies batch.preblocks == 1,
      (batch.isPromised and s.closing.ended > 0) implies batch.executedIn > 0,
    }
  })

  // Members list their debts 2 * GC_DEPTH records after the decision. One timely record each then executes the debts,
  // orders `drained`, and ends the epoch.
  def hasPassed(records: int): bool =
    s.healed > 0 and s.round >= max(s.healed - 1, s.closing.decided + 2 * GC_DEPTH) + records
  val endIsDue = hasPassed(3) and isQuiet

  // The first timely record decides a change, and the honest members alone certify the handover of every chain.
  val epochEnds = and {
    (s.healed > 0 and s.round >= s.healed) implies s.closing.decided > 0,
    endIsDue implies NAMESPACES.forall(ns => isQuorum(HONEST.filter(m => s.nodes.get(m).attested.contains(ns)))),
  }

  // ---- Lemmas: the steps of the written argument. The checker proves them too, and needs them to finish. ----

  val closingLemmas = and {
    s.closing.decided <= s.round and s.closing.ended <= s.round,
    if (s.closing.decided == 0) s.closing == OPEN else s.closing.change != 0,
    s.closing.ended > 0 implies not(executes(s.closing)) and s.closing.ended > s.closing.decided,
    s.closing.drained.subseteq(reported.union(FAULTY)),
    HONEST.forall(m => {
      val node = s.nodes.get(m)
      and {
        node.last <= s.round,
        (node.knowsDebts or node.isDrained) implies listsDebts(seenBy(m), node.last),
        node.isDrained implies approves(m),
        node.attested != Set() implies seenBy(m).ended > 0,
      }
    }),
  }

  val chainLemmas = NAMESPACES.forall(ns => s.chains.get(ns).handovers ==
    if (s.closing.ended == 0) Set() else Set((s.closing.ended, s.closing.change)))

  val batchLemmas = BATCHES.forall(b => {
    val batch = s.batches.get(b)
    val voters = HONEST.filter(m => s.nodes.get(m).owed.contains(b))
    val isBeforeLimit = batch.header < s.closing.decided + GC_DEPTH
    and {
      batch.header == 0 implies voters == Set() and batch.executedIn == 0,
      batch.preblocks == (if (batch.executedIn > 0 or batch.isCarried) 1 else 0),
      batch.isCarried implies s.closing.ended > 0 and batch.executedIn == 0,
      batch.executedIn <= s.round,
      HONEST.forall(m => s.nodes.get(m).debts.contains(b) implies voters.contains(m)),
      batch.isPromised implies isQuorum(voters.union(FAULTY)) and
        if (s.closing.decided == 0) batch.header <= s.round + GC_DEPTH else isBeforeLimit,
      // Whoever voted for a batch that was or can still be promised lists it, and is drained only after its execution.
      (isBeforeLimit and (batch.isPromised or seenBy(b).decided == 0)) implies voters.forall(m => and {
        s.nodes.get(m).knowsDebts implies s.nodes.get(m).debts.contains(b),
        s.nodes.get(m).isDrained implies batch.executedIn > 0,
      }),
    }
  })

  val progressLemmas = and {
    s.closing.decided > 0 implies proposed.contains(s.closing.change),
    s.healed <= s.round + 1,
    hasPassed(1) implies HONEST.forall(m =>
      s.nodes.get(m).knowsDebts and (not(executes(s.closing)) or s.nodes.get(m).debts.intersect(pending) == Set())),
    hasPassed(2) implies not(executes(s.closing)),
    hasPassed(3) implies s.closing.ended > 0,
  }

  // ---- States that must be reachable ----

  val handoverCertified = NAMESPACES.forall(isCertified)
  val promisedAndCarried = s.batches.get(0).isPromised and s.batches.get(1).isCarried
  val drainedWithoutAuthor = s.batches.get(0).isPromised and s.closing.ended > 0 and not(s.closing.drained.contains(0))
  val invalidDecided = s.closing.decided > 0 and not(VALID.contains(s.closing.change))
  val healedWhileClosing = endIsDue and s.healed > s.closing.decided
}
