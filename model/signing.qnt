// Members sign DAG headers and votes in two epochs, crash, start from checkpoints, and lose their data directories
// (docs/spec/certification.md#safety, docs/spec/recovery.md#rejoining, docs/spec/epochs.md#safety-and-liveness).
//
// `init` chooses one round of one epoch. In it, some author offers two different headers to every member. Of all other
// rounds the model keeps only how far each member has come.
module signing {
  import committee.* from "./committee"
  import succession.* from "./succession"

  pure val ROUNDS = 6
  pure val EPOCHS = Set(0, 1)
  pure val HEADERS = Set(1, 2)

  type Store = {
    isMade: bool,
    highest: Round,   // of its durable certificates
    collected: Round, // by a start from a checkpoint
    isRejoining: bool,
    answered: Set[Member],
    highestAnswer: Round,
    watermark: Round,
  }

  type Node = {
    marks: Marks,
    stores: Epoch -> Store,
    vote: int,       // its vote record for the chosen slot; 0: none
    isSynced: bool,  // that record is durable
  }

  type State = {
    slot: (Epoch, Round),
    ended: Round,              // of the record that ends epoch 0
    nodes: Member -> Node,
    // What has left a member, from any of its directories:
    proposed: (Epoch, Member) -> Round,
    votes: Set[(Member, int)],
    attested: Set[Member],     // the handover
  }

  var s: State

  pure val NO_STORE: Store =
    { isMade: false, highest: 0, collected: 0, isRejoining: false, answered: Set(), highestAnswer: 0, watermark: 0 }

  // A directory whose first epoch is `first`.
  pure def directory(first: Epoch, rejoins: bool): Node = {
    marks: beginEpoch({ next: first, forgot: rejoins, open: Set() }, first),
    stores: EPOCHS.mapBy(e => if (e == first) { ...NO_STORE, isMade: true, isRejoining: rejoins } else NO_STORE),
    vote: 0,
    isSynced: false,
  }

  val newest: Epoch = if (isQuorum(FAULTY.union(s.attested))) 1 else 0

  // Certificates of a quorum can exist in round r, because so many have proposed in it or later.
  def hasQuorum(e: Epoch, r: Round): bool = isQuorum(FAULTY.union(HONEST.filter(m => s.proposed.get((e, m)) >= r)))

  def storeOf(m: Member, e: Epoch): Store = s.nodes.get(m).stores.get(e)
  def withStore(m: Member, e: Epoch, store: Store): Member -> Node =
    s.nodes.setBy(m, node => { ...node, stores: node.stores.set(e, store) })
  def takesPart(m: Member, e: Epoch): bool = storeOf(m, e).isMade and not(storeOf(m, e).isRejoining)

  // The store does not know what its member signed up to this round.
  pure def forgotten(store: Store): Round = max(store.watermark, store.collected)

  // A header or a vote leaves only when the certificates of the parents are durable.
  def maySign(m: Member, e: Epoch, r: Round): bool =
    takesPart(m, e) and r > forgotten(storeOf(m, e)) and hasQuorum(e, r - LANES) and storeOf(m, e).highest >= r - LANES

  def mayAnswer(m: Member, e: Epoch): bool = takesPart(m, e) and storeOf(m, e).highest >= forgotten(storeOf(m, e))

  // ---- Signing ----

  action fetch(m: Member, e: Epoch, r: Round): bool = all {
    storeOf(m, e).isMade and r > max(storeOf(m, e).highest, storeOf(m, e).collected) and hasQuorum(e, r - LANES),
    s' = { ...s, nodes: withStore(m, e, { ...storeOf(m, e), highest: r }) },
  }

  action propose(m: Member, e: Epoch, r: Round): bool =
    all { maySign(m, e, r), s' = { ...s, proposed: s.proposed.setBy((e, m), before => max(before, r)) } }

  action vote(m: Member, header: int): bool = all {
    maySign(m, s.slot._1, s.slot._2) and s.nodes.get(m).vote == 0,
    s' = { ...s, nodes: s.nodes.setBy(m, node => { ...node, vote: header, isSynced: false }) },
  }

  action sync(m: Member): bool = s' = { ...s, nodes: s.nodes.setBy(m, node => { ...node, isSynced: true }) }

  action send(m: Member, header: int): bool = all {
    s.nodes.get(m).vote == header and s.nodes.get(m).isSynced,
    s' = { ...s, votes: s.votes.union(Set((m, header))) },
  }

  // ---- The handover ----

  action attest(m: Member): bool =
    all { takesPart(m, 0), storeOf(m, 0).highest >= s.ended, s' = { ...s, attested: s.attested.union(Set(m)) } }

  action beginNext(m: Member): bool = {
    val node = s.nodes.get(m)
    val marks = noteEnd(node.marks, storeOf(m, 0).watermark, s.ended)
    all {
      newest == 1 and node.marks.next == 1,
      s' = { ...s, nodes: s.nodes.set(m, { ...node,
        marks: beginEpoch(marks, 1),
        stores: node.stores.set(1, { ...NO_STORE, isMade: true, isRejoining: marks.forgot }) }) },
    }
  }

  // ---- Faults ----

  action crash(m: Member): bool = s' = { ...s, nodes: s.nodes.setBy(m, node => { ...node,
    vote: if (node.isSynced) node.vote else 0,
    stores: EPOCHS.mapBy(e => { ...node.stores.get(e), answered: Set(), highestAnswer: 0 }) }) }

  // It discards its certificates and votes up to round r, and has no later ones.
  action startFromCheckpoint(m: Member, e: Epoch, r: Round): bool = {
    val store = storeOf(m, e)
    val nodes = withStore(m, e, { ...store, highest: 0, collected: r, answered: Set(), highestAnswer: 0 })
    all {
      store.isMade and r > store.collected and r >= store.highest and hasQuorum(e, r),
      s' = { ...s, nodes: nodes.setBy(m, node => if (s.slot._1 == e and s.slot._2 <= r) { ...node, vote: 0 } else node) },
    }
  }

  // At any time. The operator starts it with --rejoin, and with the committee file of any epoch.
  action loseDirectory(m: Member, first: Epoch): bool = all {
    first <= newest,
    s' = { ...s, nodes: s.nodes.set(m, directory(first, true)) },
  }

  // The store of one epoch is an old copy, or empty, and a peer shows a signature that it lacks. The model leaves out a
  // loss that no answer shows: that member is faulty (docs/spec/recovery.md#checking-the-store).
  action noticeOldStore(m: Member, e: Epoch, r: Round): bool = {
    val nodes = withStore(m, e, { ...NO_STORE, isMade: true, highest: r, isRejoining: true })
    all {
      storeOf(m, e).isMade and r <= storeOf(m, e).highest,
      s' = { ...s, nodes: nodes.setBy(m, node => if (s.slot._1 == e) { ...node, vote: 0 } else node) },
    }
  }

  // A faulty peer can show the certificate of any round that has one.
  action answer(m: Member, e: Epoch, peer: Member, r: Round): bool = {
    val store = storeOf(m, e)
    val answered = store.answered.union(Set(peer))
    val highestAnswer = max(store.highestAnswer, r)
    all {
      store.isRejoining and peer != m and not(store.answered.contains(peer)),
      HONEST.forall(h => h == peer implies mayAnswer(h, e) and r >= storeOf(h, e).highest),
      r == 0 or hasQuorum(e, r - LANES),
      s' = { ...s, nodes: withStore(m, e,
        if (isQuorum(answered))
          { ...store, isRejoining: false, answered: Set(), highestAnswer: 0, watermark: highestAnswer + 2 * LANES }
        else { ...store, answered: answered, highestAnswer: highestAnswer }) },
    }
  }

  action begin(e: Epoch, r: Round, ended: Round): bool = s' = {
    slot: (e, r),
    ended: ended,
    nodes: HONEST.mapBy(_ => directory(0, false)),
    proposed: tuples(EPOCHS, HONEST).mapBy(_ => 0),
    votes: Set(),
    attested: Set(),
  }

  action init = {
    nondet e = EPOCHS.oneOf()
    nondet r = 1.to(ROUNDS).oneOf()
    nondet ended = 1.to(ROUNDS).oneOf()
    begin(e, r, ended)
  }

  action step = {
    nondet m = HONEST.oneOf()
    nondet peer = MEMBERS.oneOf()
    nondet e = EPOCHS.oneOf()
    nondet r = 0.to(ROUNDS).oneOf()
    nondet header = HEADERS.oneOf()
    any {
      fetch(m, e, r), propose(m, e, r), vote(m, header), sync(m), send(m, header), attest(m), beginNext(m),
      crash(m), startFromCheckpoint(m, e, r), loseDirectory(m, e), noticeOldStore(m, e, r), answer(m, e, peer, r),
    }
  }

  // ---- Properties ----

  def isCertified(header: int): bool = isQuorum(FAULTY.union(HONEST.filter(m => s.votes.contains((m, header)))))

  val oneVertexPerSlot = not(HEADERS.forall(isCertified))

  // A member's own header has the same guards as its vote, so this also covers two headers of an honest author.
  val noDoubleSignature = HONEST.forall(m => not(HEADERS.forall(header => s.votes.contains((m, header)))))

  // ---- Lemmas: the steps of the written argument. The checker proves them too, and needs them to finish. ----

  def hasVoted(m: Member): bool = HEADERS.exists(header => s.votes.contains((m, header)))
  def signedIn(m: Member, e: Epoch): Round = max(s.proposed.get((e, m)), if (hasVoted(m) and s.slot._1 == e) s.slot._2 else 0)
  def hasLostLater(m: Member): bool = signedIn(m, 1) > 0 and s.nodes.get(m).marks.next == 1

  // The round that the member's next watermark in epoch e must reach.
  def toCover(m: Member, e: Epoch): Round =
    max(signedIn(m, e), if (e == 0 and (s.attested.contains(m) or hasLostLater(m))) s.ended else 0)

  val lemmas = HONEST.forall(m => {
    val node = s.nodes.get(m)
    val atSlot = storeOf(m, s.slot._1)
    and {
      node.marks.next == (if (storeOf(m, 1).isMade) 2 else 1),
      storeOf(m, 0).isMade or storeOf(m, 1).isMade,
      (storeOf(m, 1).isMade or signedIn(m, 1) > 0) implies newest == 1,
      hasLostLater(m) implies node.marks.forgot and (storeOf(m, 0).isRejoining or storeOf(m, 0).watermark >= s.ended),
      node.vote != 0 implies takesPart(m, s.slot._1) and hasQuorum(s.slot._1, s.slot._2 - LANES) and
        s.slot._2 > forgotten(atSlot) and s.slot._2 <= max(atSlot.highest, atSlot.collected) + LANES,
      HEADERS.forall(header => (s.votes.contains((m, header)) and takesPart(m, s.slot._1)) implies
        s.slot._2 <= forgotten(atSlot) or (node.vote == header and node.isSynced)),
      EPOCHS.forall(e => {
        val store = storeOf(m, e)
        and {
          store.isMade or store == NO_STORE,
          store.isRejoining implies store.watermark == 0 and not(store.answered.contains(m)),
          hasQuorum(e, store.highest - LANES) and hasQuorum(e, toCover(m, e) - LANES),
          takesPart(m, e) implies toCover(m, e) <= max(store.watermark, max(store.highest, store.collected) + LANES),
          // An honest peer has proposed in the round before, so its answer is at most two rounds lower.
          (store.isRejoining or (e == 1 and hasLostLater(m))) implies HONEST.exclude(Set(m)).exists(peer => and {
            s.proposed.get((e, peer)) + LANES >= toCover(m, e),
            store.answered.contains(peer) implies store.highestAnswer + 2 * LANES >= toCover(m, e),
          }),
        }
      }),
    }
  })

  // ---- States that must be reachable ----

  val certifiedAfterRejoin = isCertified(1) and HONEST.exists(m =>
    storeOf(m, s.slot._1).watermark > 0 and s.nodes.get(m).vote == 1)
  val answeredAfterRejoin = EPOCHS.exists(e => HONEST.exists(m => HONEST.exists(peer =>
    storeOf(m, e).answered.contains(peer) and takesPart(peer, e) and storeOf(peer, e).watermark > 0)))
  val trustsNewStoreAgain = HONEST.exists(m =>
    storeOf(m, 0).watermark > 0 and takesPart(m, 1) and storeOf(m, 1).watermark == 0)
}
