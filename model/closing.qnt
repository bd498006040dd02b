// How the ordering records end an epoch, and a member's part in it (docs/spec/epochs.md#ending-an-epoch), as functions.
// They follow closing.c and preblock_cutter.c in consensus/order, and consensus/core/step/epoch.c.
module closing {
  import committee.* from "./committee"
  import ordering.GC_DEPTH from "./ordering"

  // The root of a committee change. 0: none.
  type Change = int

  // The fields of an ordering record. A round of 0 means "not yet".
  type Closing = { decided: Round, change: Change, drained: Set[Member], ended: Round }

  // What a record of round r has ordered.
  type Ordered = {
    hasVertices: bool,
    wishes: Member -> Change, // in the ordered vertices of round r - LANES
    drained: Set[Member],     // authors of this record's vertices with `drained`
  }

  pure val OPEN: Closing = { decided: 0, change: 0, drained: Set(), ended: 0 }

  // Whether the record after the one with `c` executes batches.
  pure def executes(c: Closing): bool = not(isQuorum(c.drained))

  pure def decidedChange(wishes: Member -> Change): Change = range(0, N).foldl(0, (found, a) =>
    if (found == 0 and exceedsF(MEMBERS.filter(b => wishes.get(b) == wishes.get(a)))) wishes.get(a) else found)

  pure def closingAfter(c: Closing, ordered: Ordered, r: Round): Closing =
    if (not(ordered.hasVertices)) c
    else if (c.decided > 0)
      { ...c, drained: c.drained.union(ordered.drained), ended: if (c.ended == 0 and not(executes(c))) r else c.ended }
    else if (decidedChange(ordered.wishes) != 0) { ...c, decided: r, change: decidedChange(ordered.wishes) }
    else c

  // What the record of round r, whose fields are `c`, adds to one chain. `hasNews`: batches, or items of the bridge's log.
  pure def preblockKind(c: Closing, hasNews: bool, r: Round): str =
    if (c.ended == r) "handover" else if (hasNews and c.ended == 0) "ordinary" else "none"

  // Whether a member that has ordered round `last` answers `certified` for a header of round `header`.
  pure def mayPromise(c: Closing, last: Round, header: Round): bool = c.decided == 0 and header <= last + GC_DEPTH

  // Whether it can vote for no promised header any more, and so lists the batches that it must re-propose.
  pure def listsDebts(c: Closing, last: Round): bool = c.decided > 0 and last - GC_DEPTH >= c.decided + GC_DEPTH

  pure def reportsDrained(c: Closing, last: Round, hasDebts: bool, holdsProposal: bool): bool =
    listsDebts(c, last) and not(hasDebts) and holdsProposal
}
