// What a member decides between epochs (docs/spec/epochs.md#carry-over), as functions. They follow consensus/succession.
module succession {
  import committee.* from "./committee"

  type Epoch = int

  pure val OPEN_MAX = 16

  // The durable state of a data directory.
  type Marks = {
    next: Epoch,      // no store was made here for this epoch or a later one
    forgot: bool,     // but the member may have signed in them, from a directory that it lost
    open: Set[Epoch], // the epochs whose batches are not carried over yet
  }

  pure def closeOldest(marks: Marks): Marks =
    if (marks.open.size() < 2) marks else { ...marks, open: marks.open.filter(e => marks.open.exists(k => k < e)) }

  pure def beginEpoch(marks: Marks, e: Epoch): Marks = {
    pure val kept = if (marks.open.size() == OPEN_MAX) closeOldest(marks) else marks
    { ...marks, next: e + 1, open: kept.open.union(Set(e)) }
  }

  // An epoch has ended in round `ended`. A watermark of 0 means that its store has none.
  pure def noteEnd(marks: Marks, watermark: Round, ended: Round): Marks =
    { ...marks, forgot: marks.forgot and not(watermark > 0 and watermark < ended) }

  pure def runs(marks: Marks, e: Epoch, newest: Epoch): bool = e + 2 >= newest or marks.open.contains(e)

  // The epoch into which `e` carries its batches. 0: none.
  pure def successor(marks: Marks, e: Epoch): Epoch =
    if (not(marks.open.contains(e))) 0
    else marks.open.fold(0, (found, k) => if (k > e and (found == 0 or k < found)) k else found)

  // An epoch that has ended. Batches are known by their numbers.
  type Source = {
    log: Set[int],
    isAppending: bool,
    knowsExecuted: bool,
    executed: Set[int],
    hasSuccessor: bool,
    isSuccessorRejoined: bool,
    successorNumber: int, // the highest own number that the successor knows
  }

  // The k-th unexecuted batch gets number k. This is the next one, if there is any.
  pure def nextToCarry(source: Source): Set[int] = {
    pure val unexecuted = source.log.exclude(source.executed)
    unexecuted.filter(n => unexecuted.filter(k => k <= n).size() == source.successorNumber + 1)
  }

  pure def carryStep(source: Source): str =
    if (source.isAppending) "wait"
    else if (source.log != Set() and not(source.knowsExecuted)) "ask"
    else if (not(source.hasSuccessor) or source.isSuccessorRejoined) "give up"
    else if (nextToCarry(source) != Set()) "read"
    else "done"

  // The answers to WANT_EXECUTED. An answer is a number that stands for its bytes, or 0.
  type Outcome = { committee: Epoch, answers: Member -> int, known: int }

  pure val NO_OUTCOME: Outcome = { committee: 0, answers: MEMBERS.mapBy(_ => 0), known: 0 }

  pure def addAnswer(outcome: Outcome, asked: Epoch, peer: Member, answer: int): Outcome = {
    pure val answers = (if (asked == outcome.committee) outcome else NO_OUTCOME).answers.set(peer, answer)
    pure val isConfirmed = exceedsF(MEMBERS.filter(m => answers.get(m) == answer))
    if (outcome.known != 0) outcome else { committee: asked, answers: answers, known: if (isConfirmed) answer else 0 }
  }
}
