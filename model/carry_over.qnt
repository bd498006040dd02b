// Member 0 carries its unexecuted batches from epoch to epoch (docs/spec/epochs.md#carry-over), while it crashes, misses
// epochs and loses stores. An epoch executes each durable batch number at most once, at any time before it ends.
module carry_over {
  import committee.* from "./committee"
  import succession.* from "./succession"

  pure val EPOCHS = 0.to(2)
  pure val PAYLOADS = 1.to(2)

  // A store that replaces a lost one gives far higher numbers to new batches. The model leaves those batches out.
  pure val NUMBERS = PAYLOADS

  // Peers answer with the truth, or with the claim that nothing was executed. Another peer is faulty in each epoch.
  pure val TRUTH = 1
  pure val NOTHING = 2
  pure def lies(peer: Member, e: Epoch): bool = peer == 1 + e % (N - 1)

  type Store = {
    log: int -> int, // the payload of each number; 0: none
    synced: int,     // the highest durable number
    isWhole: bool,   // the member has ordered this epoch to its end
    isRejoined: bool,
  }

  // Lost in a crash.
  type Run = { isDone: bool, outcome: Outcome }

  type State = {
    epoch: Epoch, // of the network
    executed: Epoch -> Set[int],
    marks: Marks,
    stores: Epoch -> Store,
    runs: Epoch -> Run,
    sealed: Set[int],   // payloads
    accepted: Set[int], // those that the member owes to a client
    once: Set[int],
    twice: Set[int],
  }

  var s: State

  pure val EMPTY: Store = { log: NUMBERS.mapBy(_ => 0), synced: 0, isWhole: false, isRejoined: false }
  pure val STARTED: Epoch -> Run = EPOCHS.mapBy(_ => { isDone: false, outcome: NO_OUTCOME })

  pure def numbersOf(store: Store): Set[int] = NUMBERS.filter(n => store.log.get(n) != 0)
  pure def highest(store: Store): int = numbersOf(store).fold(0, max)
  pure def isAppending(store: Store): bool = highest(store) > store.synced
  pure def appended(store: Store, payload: int): Store =
    { ...store, log: NUMBERS.mapBy(n => if (n == highest(store) + 1) payload else store.log.get(n)) }
  pure def durablePayloads(store: Store): Set[int] = NUMBERS.filter(n => n <= store.synced).map(n => store.log.get(n))

  def isDoneBefore(e: Epoch): bool = s.marks.open.forall(k => k >= e or s.runs.get(k).isDone)

  def sourceOf(e: Epoch): Source = {
    val store = s.stores.get(e)
    val known = if (store.isWhole) TRUTH else s.runs.get(e).outcome.known
    val into = s.stores.get(successor(s.marks, e))
    {
      log: numbersOf(store).filter(n => n <= store.synced),
      isAppending: isAppending(store),
      knowsExecuted: known != 0,
      executed: if (known == TRUTH) s.executed.get(e) else Set(),
      hasSuccessor: successor(s.marks, e) > 0,
      isSuccessorRejoined: into.isRejoined,
      successorNumber: highest(into),
    }
  }

  // ---- The network ----

  action endEpoch(e: Epoch): bool = all { e == s.epoch + 1, s' = { ...s, epoch: e } }

  action execute(n: int): bool = {
    val store = s.stores.get(s.epoch)
    val payload = PAYLOADS.filter(p => p == store.log.get(n))
    all {
      n <= store.synced and not(s.executed.get(s.epoch).contains(n)),
      s' = { ...s,
        executed: s.executed.setBy(s.epoch, numbers => numbers.union(Set(n))),
        once: s.once.union(payload),
        twice: s.twice.union(s.once.intersect(payload)) },
    }
  }

  action answer(e: Epoch, peer: Member): bool = {
    val asked = s.marks.next - 1
    all {
      e < asked,
      s' = { ...s, runs: s.runs.setBy(e, current =>
        { ...current, outcome: addAnswer(current.outcome, asked, peer, if (lies(peer, asked)) NOTHING else TRUTH) }) },
    }
  }

  // ---- The member ----

  action begin(e: Epoch): bool = all { e >= s.marks.next, e <= s.epoch, s' = { ...s, marks: beginEpoch(s.marks, e) } }

  action seal(e: Epoch, payload: int): bool = all {
    e == s.marks.next - 1 and isDoneBefore(e) and not(s.stores.get(e).isRejoined),
    not(s.sealed.contains(payload)),
    s' = { ...s, stores: s.stores.setBy(e, store => appended(store, payload)), sealed: s.sealed.union(Set(payload)) },
  }

  // A client is answered when its batch is durable.
  action sync(e: Epoch, n: int): bool = {
    val store = s.stores.get(e)
    all {
      n == store.synced + 1 and store.log.get(n) != 0,
      s' = { ...s,
        stores: s.stores.set(e, { ...store, synced: n }),
        accepted: s.accepted.union(PAYLOADS.filter(p => p == store.log.get(n))) },
    }
  }

  action orderToEnd(e: Epoch): bool =
    all { e < s.epoch, s' = { ...s, stores: s.stores.setBy(e, store => { ...store, isWhole: true }) } }

  action carryOn(e: Epoch): bool = {
    val what = carryStep(sourceOf(e))
    val payload = nextToCarry(sourceOf(e)).fold(0, (_, n) => s.stores.get(e).log.get(n))
    all {
      s.marks.open.contains(e) and e < s.marks.next - 1 and isDoneBefore(e) and not(s.runs.get(e).isDone),
      Set("read", "give up", "done").contains(what),
      s' = if (what == "read") { ...s, stores: s.stores.setBy(successor(s.marks, e), store => appended(store, payload)) }
        else { ...s,
          runs: s.runs.setBy(e, current => { ...current, isDone: true }),
          // These batches are not promised (docs/spec/epochs.md#what-is-not-promised).
          accepted: if (sourceOf(e).isSuccessorRejoined) Set() else s.accepted },
    }
  }

  action close(e: Epoch): bool = all {
    s.marks.open.contains(e) and s.marks.open.forall(k => k >= e) and s.runs.get(e).isDone,
    not(isAppending(s.stores.get(successor(s.marks, e)))),
    s' = { ...s, marks: closeOldest(s.marks) },
  }

  // ---- Faults ----

  pure def afterCrash(stores: Epoch -> Store): Epoch -> Store = EPOCHS.mapBy(e => {
    pure val store = stores.get(e)
    { ...store, log: NUMBERS.mapBy(n => if (n <= store.synced) store.log.get(n) else 0) }
  })

  action crash = s' = { ...s, stores: afterCrash(s.stores), runs: STARTED }

  action loseStore(e: Epoch): bool = all {
    s.marks.open.contains(e),
    s' = { ...s, stores: afterCrash(s.stores).set(e, { ...EMPTY, isRejoined: true }), runs: STARTED, accepted: Set() },
  }

  action init = s' = {
    epoch: 0,
    executed: EPOCHS.mapBy(_ => Set()),
    marks: { next: 1, forgot: false, open: Set(0) },
    stores: EPOCHS.mapBy(_ => EMPTY),
    runs: STARTED,
    sealed: Set(), accepted: Set(), once: Set(), twice: Set(),
  }

  action step = {
    nondet e = EPOCHS.oneOf()
    nondet n = NUMBERS.oneOf()
    nondet peer = MEMBERS.exclude(Set(0)).oneOf()
    any {
      endEpoch(e), execute(n), answer(e, peer),
      begin(e), seal(e, n), sync(e, n), orderToEnd(e), carryOn(e), close(e),
      crash, loseStore(e),
    }
  }

  // ---- Properties ----

  val neverTwice = s.twice == Set()

  // An accepted batch is executed, or it is durable in an epoch from which the member will still carry it.
  val neverLost = s.accepted.subseteq(s.marks.open.fold(s.once, (found, e) => found.union(durablePayloads(s.stores.get(e)))))

  // ---- States that must be reachable ----

  val carriedTwice = s.once.exists(p => EPOCHS.forall(e => durablePayloads(s.stores.get(e)).contains(p)))
  val carriedByAnswers = not(s.stores.get(0).isWhole) and s.executed.get(0) != Set() and s.once == PAYLOADS and
    s.marks.open == Set(2) and durablePayloads(s.stores.get(0)) == PAYLOADS
}
