// What the model's functions give for the DAGs that the simulator's nodes had (tests/sim/model_trace.c). The ordering
// state comes from the model's own earlier records, never from the simulator.
module ordering_trace {
  import committee.* from "./committee"
  import ordering.* from "./ordering"
  import closing.* from "./closing"

  // The system messages in the vertices of a view.
  type Messages = { wishes: Vertex -> Change, drained: Set[Vertex] }

  var records: Round -> Record
  var closings: Round -> Closing
  var result: {
    decision: Decision, output: List[Vertex], skipped: Set[Member], weak: Set[Member], excluded: Set[Member], closing: Closing
  }

  def recordsBefore(r: Round): List[Record] = range(max(1, r - WINDOW), r).foldl([], (found, q) => found.append(records.get(q)))

  def decisionOf(view: View, draws: Round -> int, r: Round): Decision = {
    val before = recordsBefore(r)
    val decision = decide(view, leadersOf(draws, nonLeadersBy(before)), excludedBy(before), r)
    { ...decision, isDecided: decision.isDecided and hasOrdered(view, before, r) }
  }

  pure def sorted(group: Set[Vertex], r: Round): List[Vertex] =
    range(group.fold(r, (low, v) => min(low, v._1)), r + 1).foldl([], (output, q) =>
      range(0, N).select(a => group.contains((q, a))).foldl(output, (longer, a) => longer.append((q, a))))

  // ---- The names that a trace calls ----

  def isDecided(view: View, draws: Round -> int, r: Round): bool = decisionOf(view, draws, r).isDecided
  def executesIn(r: Round): bool = executes(closings.get(r - 1))
  def promises(last: Round, header: Round): bool = mayPromise(closings.get(last), last, header)
  def saysDrained(last: Round, hasDebts: bool, holdsProposal: bool): bool =
    reportsDrained(closings.get(last), last, hasDebts, holdsProposal)
  def preblockOf(r: Round, hasNews: bool): str = preblockKind(closings.get(r), hasNews, r)

  action order(view: View, draws: Round -> int, r: Round, messages: Messages): bool = {
    val before = recordsBefore(r)
    val decision = decisionOf(view, draws, r)
    val record = recordOf(view, before, leader(draws.get(r), nonLeadersBy(before)), decision, r)
    val vertices = verticesOf(record.groups)
    val wishing = orderedBy(before).union(vertices).intersect(messages.wishes.keys())
    val after = closingAfter(closings.get(r - 1), {
      hasVertices: vertices != Set(),
      wishes: MEMBERS.mapBy(a => if (wishing.contains((r - LANES, a))) messages.wishes.get((r - LANES, a)) else 0),
      drained: vertices.intersect(messages.drained).map(v => v._2),
    }, r)
    all {
      records' = records.put(r, record),
      closings' = closings.put(r, after),
      result' = {
        decision: decision,
        output: record.groups.foldl([], (output, group) => output.concat(sorted(group, r))),
        skipped: record.skipped, weak: record.weak, excluded: record.excluded, closing: after,
      },
    }
  }

  action init = all {
    records' = Map(),
    closings' = Map(0 -> OPEN),
    result' = {
      decision: { isDecided: false, direct: Set(), indirect: Set(), skipped: Set() },
      output: [], skipped: Set(), weak: Set(), excluded: Set(), closing: OPEN,
    },
  }
}
