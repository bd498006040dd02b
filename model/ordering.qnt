// The commit rule `all-anchors`, the leader schedule and the ordering record (docs/spec/ordering.md), as functions.
// They follow commit_rule.c, schedule.c and orderer.c in consensus/order.
module ordering {
  import committee.* from "./committee"

  // The code has 50 and 100.
  pure val GC_DEPTH = 2
  pure val WINDOW = 4

  // Faults count for so many windows. The code has LANES with scaled windows (docs/spec/lanes.md), and else 1.
  pure val SCALE = 1

  // At most one header is certified for a round and an author (signing.qnt), so this pair identifies a vertex.
  type Vertex = (Round, Member)

  // What one node knows at one moment.
  type View = {
    dag: Set[Vertex],
    parents: Vertex -> Set[Vertex],
    certifiedChildren: Vertex -> Set[Member], // authors of verified certificates that reference the vertex
    firstChildren: Vertex -> Set[Member],     // authors whose first header references it
    top: Round,                               // no vertex is above this round
  }

  type Faults = { skipped: Set[Member], weak: Set[Member] }

  // `groups` has the output of each slot, from the leader's on. A group is output sorted by (round, author).
  // `earlier` has the faults of the records WINDOW, 2 * WINDOW, ... before, SCALE - 1 in all.
  type Record = {
    round: Round,
    groups: List[Set[Vertex]],
    skipped: Set[Member],
    weak: Set[Member],
    excluded: Set[Member],
    earlier: List[Faults],
  }

  // The slots of a round, by what became of them.
  type Decision = { isDecided: bool, direct: Set[Member], indirect: Set[Member], skipped: Set[Member] }

  pure def ofRound(vertices: Set[Vertex], r: Round): Set[Vertex] = vertices.filter(v => v._1 == r)
  pure def authorsIn(vertices: Set[Vertex], r: Round): Set[Member] = MEMBERS.filter(a => vertices.contains((r, a)))
  pure def descending(high: Round, low: Round): List[Round] = range(0, max(0, high - low + 1)).foldl([], (rounds, i) =>
    rounds.append(high - i))

  pure def parentsOf(view: View, vertices: Set[Vertex]): Set[Vertex] =
    vertices.fold(Set(), (found, v) => found.union(view.parents.get(v)))

  // The vertices of rounds from `low` on that `start` reaches.
  pure def reached(view: View, start: Vertex, low: Round): Set[Vertex] =
    descending(view.top, low + LANES).foldl(view.dag.filter(v => v == start), (found, q) =>
      found.union(parentsOf(view, found.ofRound(q))))

  // ---- The ordering state C(r): a function of the last WINDOW records ----

  pure def lastRecords(records: List[Record]): List[Record] =
    records.slice(max(0, records.length() - WINDOW), records.length())

  pure def verticesOf(groups: List[Set[Vertex]]): Set[Vertex] = groups.foldl(Set(), (found, g) => found.union(g))

  pure def orderedBy(records: List[Record]): Set[Vertex] =
    records.foldl(Set(), (found, record) => found.union(verticesOf(record.groups)))

  pure def excludedBy(records: List[Record]): Set[Member] =
    if (records.length() == 0) Set() else records[records.length() - 1].excluded

  // The last garbage-collected round while a node decides round r.
  pure def cutoff(r: Round): Round = max(0, r - 1 - GC_DEPTH)

  // ---- Leader schedule ----

  pure def faultsIn(record: Record): List[Faults] =
    record.earlier.foldl([{ skipped: record.skipped, weak: record.weak }], (found, f) => found.append(f))

  // What the record after these repeats.
  pure def earlierAfter(records: List[Record]): List[Faults] =
    range(0, SCALE - 1).foldl([], (found, i) =>
      found.append(if (records.length() == WINDOW) faultsIn(records[0])[i] else { skipped: Set(), weak: Set() }))

  // Adds the members that pass `test(faults, count)` to `start`, the worst first, as far as their stake stays within F.
  pure def addWorst(window: List[Record], start: Set[Member], test: (int, int) => bool): Set[Member] = {
    pure val ordered = orderedBy(window)
    pure val count = MEMBERS.mapBy(a => ordered.filter(v => v._2 == a).size())
    pure val faults = MEMBERS.mapBy(a => window.foldl(0, (sum, record) => faultsIn(record).foldl(sum, (more, f) =>
      more + f.skipped.intersect(Set(a)).size() + f.weak.intersect(Set(a)).size())))
    pure val candidates = MEMBERS.filter(a => test(faults.get(a), count.get(a)))
    pure def isWorse(a, b) =
      if (faults.get(a) != faults.get(b)) faults.get(a) > faults.get(b)
      else if (count.get(a) != count.get(b)) count.get(a) < count.get(b)
      else a < b
    pure val rank = MEMBERS.mapBy(a => candidates.filter(b => isWorse(b, a)).size())

    range(0, N).foldl(start, (chosen, i) => {
      pure val more = chosen.union(candidates.filter(a => rank.get(a) == i))
      if (exceedsF(more)) chosen else more
    })
  }

  pure def exclusions(window: List[Record]): Set[Member] =
    addWorst(window, Set(), (faults, count) => faults * 20 >= WINDOW or (window.length() == WINDOW and count < WINDOW / 2))

  // With scaled windows, a member that has a fault keeps its slots, but leads no round.
  pure def nonLeadersBy(records: List[Record]): Set[Member] =
    if (SCALE == 1) excludedBy(records) else addWorst(records, excludedBy(records), (faults, _) => faults > 0)

  // `draw` stands for LE64(digest(committee digest | r)).
  pure def leader(draw: int, nonLeaders: Set[Member]): Member = {
    pure val eligible = MEMBERS.exclude(nonLeaders)
    pure val position = draw % max(1, stakeOf(eligible))
    MEMBERS.filter(a => stakeOf(eligible.filter(b => b <= a)) <= position).size()
  }

  pure def leadersOf(draws: Round -> int, nonLeaders: Set[Member]): Round -> Member =
    draws.keys().mapBy(q => leader(draws.get(q), nonLeaders))

  // ---- Commit rule ----

  // Rounds between deciders.
  pure val STEP = 2 * LANES

  pure def isDirect(view: View, v: Vertex): bool =
    exceedsF(view.certifiedChildren.get(v)) or isQuorum(view.firstChildren.get(v))

  pure def decide(view: View, leaders: Round -> Member, excluded: Set[Member], r: Round): Decision = {
    pure val slots = MEMBERS.exclude(excluded)
    pure val directVertices = view.dag.filter(v => v._1 >= r and isDirect(view, v))
    pure val direct = slots.intersect(directVertices.authorsIn(r))
    pure val deciders = descending(view.top, r + STEP).select(q => (q - r) % STEP == 0).foldl([], (found, q) =>
      found.append((q, leaders.get(q))))

    pure val NONE = (0, 0)
    pure val lowestDirect = deciders.foldl(NONE, (lowest, d) => if (directVertices.contains(d)) d else lowest)
    pure val selected = deciders.foldl(lowestDirect, (current, d) =>
      if (reached(view, current, d._1).contains(d)) d else current)
    pure val indirect = slots.exclude(direct).intersect(reached(view, selected, r).authorsIn(r))

    pure val skipped = slots.exclude(direct).exclude(indirect)
    pure val isDecided = direct == slots or selected != NONE
    { isDecided: isDecided, direct: direct, indirect: indirect, skipped: skipped }
  }

  // After a start from a checkpoint, a node can lack vertices that it has in its records. They determine who is weak.
  pure def hasOrdered(view: View, records: List[Record], r: Round): bool =
    orderedBy(records).ofRound(r - LANES).subseteq(view.dag)

  // ---- Ordering record ----

  // An anchor of round r with its unordered ancestors. The walk ends at ordered vertices.
  pure def groupOf(view: View, anchor: Set[Vertex], ordered: Set[Vertex], r: Round): Set[Vertex] =
    descending(r, cutoff(r) + 1 + LANES).foldl(anchor, (found, q) =>
      found.union(parentsOf(view, found.ofRound(q)).exclude(ordered)))

  // `ordered` includes the output of round r.
  pure def weakSlots(view: View, records: List[Record], ordered: Set[Vertex], r: Round): Set[Member] = {
    pure val anchors = orderedBy(records.select(record => record.round == r - STEP)).authorsIn(r - STEP)
    pure val children = view.dag.intersect(ordered).ofRound(r - LANES)
    anchors.filter(a =>
      not(exceedsF(children.filter(v => view.parents.get(v).contains((r - STEP, a))).authorsIn(r - LANES))))
  }

  // `records` are the last WINDOW records before round r, and `first` is leader(r).
  pure def recordOf(view: View, records: List[Record], first: Member, decision: Decision, r: Round): Record = {
    pure val before = orderedBy(records)
    pure val anchors = decision.direct.union(decision.indirect)
    pure val groups = range(0, N).foldl([], (done, i) => {
      pure val anchor = anchors.filter(a => a == (first + i) % N).map(a => (r, a))
      done.append(groupOf(view, anchor, before.union(verticesOf(done)), r))
    })
    pure val weak = if (anchors == Set()) Set() else weakSlots(view, records, before.union(verticesOf(groups)), r)
    pure val record = {
      round: r, groups: groups, skipped: decision.skipped, weak: weak, excluded: Set(), earlier: earlierAfter(records),
    }

    { ...record, excluded: exclusions(lastRecords(records.append(record))) }
  }
}
