//! Shares the gateway's memory, connections and threads among its clients. A client is an IP address.
//!
//! Each connection counts the bytes that the gateway holds for it. A connection whose answers wait to be sent gets no
//! further work done, so one that does not read takes little. If all together still hold too much, the gateway closes
//! the largest connection of the largest client. It never waits for one, so nobody can block others by being slow.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::Instant;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio_util::sync::CancellationToken;

pub const CONNECTIONS: usize = 4096;
pub const HELD_BYTES: usize = 192 << 20;

/// Of open requests, and of unsent answers. Beyond either, a connection waits.
pub const BACKLOG_BYTES: usize = 4 << 20;

/// What an open request takes besides its text.
pub const TASK_BYTES: usize = 4 << 10;

/// Work of which only so much runs at once.
#[derive(Clone, Copy)]
pub enum Work {
    /// A simulation or a search, on a thread of its own.
    Job,
    /// An answer from a large block, on a thread of its own. It does not wait behind the longer jobs.
    Block,
    /// A request to the sequencer.
    Read,
}

/// For each kind of `Work`, how many run at once.
struct Slots([Arc<Semaphore>; 3]);

const CONNECTION_SLOTS: [usize; 3] = [2, 2, 8];
const CLIENT_SLOTS: [usize; 3] = [6, 3, 64];
const GATEWAY_SLOTS: [usize; 3] = [8, 4, 96];

impl Slots {
    fn new(counts: [usize; 3]) -> Self {
        Self(counts.map(|count| Arc::new(Semaphore::new(count))))
    }

    async fn take(&self, work: Work) -> OwnedSemaphorePermit {
        self.0[work as usize].clone().acquire_owned().await.expect("nobody closes the semaphore")
    }
}

/// How many of a client's calls and notifications begin in one round of the threads that serve all connections.
pub const CALLS_PER_ROUND: usize = 4;

struct Client {
    slots: Slots,
    round: Semaphore,
}

/// What a connection holds memory for.
#[derive(Clone, Copy)]
pub enum Use {
    Request,
    /// An answer or a notification that is complete.
    Unsent,
    Other,
}

/// A client, and the number of one of its connections.
pub type Owner = (IpAddr, u64);

/// What the gateway needs to choose a connection and close it.
struct Usage {
    /// The client of the last request, and its time. A proxy uses one connection for many clients.
    last: Mutex<(IpAddr, Instant)>,
    is_socket: AtomicBool,
    held: [AtomicUsize; 3],
    closed: CancellationToken,
}

impl Usage {
    fn bytes(&self) -> usize {
        self.held.iter().map(|bytes| bytes.load(Relaxed)).sum()
    }

    fn last(&self) -> MutexGuard<'_, (IpAddr, Instant)> {
        self.last.lock().expect("no task panics while it has the time")
    }
}

#[derive(Default)]
struct Table {
    last_number: u64,
    connections: HashMap<u64, Arc<Usage>>,
    clients: HashMap<IpAddr, Weak<Client>>,
}

impl Table {
    fn close(&mut self, number: u64) {
        if let Some(usage) = self.connections.remove(&number) {
            usage.closed.cancel();
        }
    }

    fn weights(&self, weigh: fn(&Usage) -> usize) -> impl Iterator<Item = (Owner, usize)> {
        self.connections.iter().map(move |(number, usage)| ((usage.last().0, *number), weigh(usage)))
    }
}

/// Of the client with the most weight, the connection with the most. Among equals it is the newest.
pub fn heaviest(weights: impl Iterator<Item = (Owner, usize)>) -> Option<Owner> {
    let (mut clients, mut connections) = (HashMap::<IpAddr, usize>::new(), HashMap::<Owner, usize>::new());
    for (owner, weight) in weights {
        *clients.entry(owner.0).or_default() += weight;
        *connections.entry(owner).or_default() += weight;
    }
    connections.into_iter().max_by_key(|(owner, weight)| (clients[&owner.0], *weight, owner.1)).map(|(owner, _)| owner)
}

pub struct Clients {
    table: Mutex<Table>,
    slots: Slots,
    /// Includes closed connections, until their tasks have ended.
    pub held: AtomicUsize,
    pub evictions: AtomicU64,
}

impl Clients {
    pub fn new() -> Arc<Self> {
        let slots = Slots::new(GATEWAY_SLOTS);
        Arc::new(Self { table: Mutex::default(), slots, held: AtomicUsize::new(0), evictions: AtomicU64::new(0) })
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().expect("no task panics while it has the connections")
    }

    pub fn connections(&self) -> usize {
        self.table().connections.len()
    }

    pub fn running_jobs(&self) -> usize {
        GATEWAY_SLOTS[Work::Job as usize] - self.slots.0[Work::Job as usize].available_permits()
    }

    pub fn connect(self: &Arc<Self>, client: IpAddr) -> Arc<Connection> {
        if self.connections() >= CONNECTIONS {
            self.close_idlest();
        }
        let usage = Arc::new(Usage {
            last: Mutex::new((client, Instant::now())),
            is_socket: AtomicBool::new(false),
            held: Default::default(),
            closed: CancellationToken::new(),
        });
        let mut table = self.table();
        table.last_number += 1;
        let number = table.last_number;
        table.connections.insert(number, usage.clone());
        Arc::new(Connection {
            number,
            clients: self.clone(),
            usage,
            released: Notify::new(),
            next_to_answer: tokio::sync::Mutex::new(()),
            slots: Slots::new(CONNECTION_SLOTS),
            batches: Semaphore::new(2),
        })
    }

    /// Closes a connection of the client that has the most. A WebSocket goes last, because it may have subscriptions.
    pub fn close_idlest(&self) {
        let mut table = self.table();
        let Some((client, _)) = heaviest(table.weights(|_| 1)) else { return };
        let idlest = table.connections.iter().min_by_key(|(_, usage)| {
            let (other, time) = *usage.last();
            (other != client, usage.is_socket.load(Relaxed), time)
        });
        if let Some((&number, _)) = idlest {
            table.close(number);
            self.evictions.fetch_add(1, Relaxed);
        }
    }

    fn close_largest(&self) {
        let mut table = self.table();
        while table.connections.values().map(|usage| usage.bytes()).sum::<usize>() > HELD_BYTES
            && let Some((_, number)) = heaviest(table.weights(Usage::bytes))
        {
            table.close(number);
            self.evictions.fetch_add(1, Relaxed);
        }
    }

    fn client(&self, address: IpAddr) -> Arc<Client> {
        let clients = &mut self.table().clients;
        if let Some(client) = clients.get(&address).and_then(Weak::upgrade) {
            return client;
        }
        if clients.len() == clients.capacity() {
            clients.retain(|_, client| client.strong_count() > 0);
        }
        let client = Arc::new(Client { slots: Slots::new(CLIENT_SLOTS), round: Semaphore::new(CALLS_PER_ROUND) });
        clients.insert(address, Arc::downgrade(&client));
        client
    }
}

pub struct Connection {
    pub number: u64,
    clients: Arc<Clients>,
    usage: Arc<Usage>,
    released: Notify,
    next_to_answer: tokio::sync::Mutex<()>,
    slots: Slots,
    /// An unfinished batch cannot be sent, so its answers do not stop the connection. This bounds them instead.
    pub batches: Semaphore,
}

/// The right to do some `Work`.
pub struct Turn {
    _permits: [OwnedSemaphorePermit; 3],
    _client: Arc<Client>,
}

impl Connection {
    pub fn note_request(&self, client: IpAddr) {
        *self.usage.last() = (client, Instant::now());
    }

    pub fn note_upgrade(&self) {
        self.usage.is_socket.store(true, Relaxed);
    }

    /// The task that serves the connection ends when this is cancelled.
    pub fn closed(&self) -> &CancellationToken {
        &self.usage.closed
    }

    pub fn hold(self: &Arc<Self>, purpose: Use, bytes: usize) -> Hold {
        let mut hold = Hold { connection: self.clone(), purpose, bytes: 0 };
        hold.resize(bytes);
        hold
    }

    /// Returns when less than `BACKLOG_BYTES` is held for that purpose.
    pub async fn backlog_shrinks(&self, purpose: Use) {
        loop {
            let released = self.released.notified();
            if self.usage.held[purpose as usize].load(Relaxed) < BACKLOG_BYTES {
                return;
            }
            released.await;
        }
    }

    /// Waits until the client has read enough. The connection's other tasks wait until the result is dropped.
    pub async fn room(&self) -> tokio::sync::MutexGuard<'_, ()> {
        let first = self.next_to_answer.lock().await;
        self.backlog_shrinks(Use::Unsent).await;
        first
    }

    /// Like `room`, and also lets the tasks that are ready run first. The runtime gives each task the same share, so
    /// without this a client's share would grow with its connections.
    pub async fn next_round(&self, client: IpAddr) -> tokio::sync::MutexGuard<'_, ()> {
        let room = self.room().await;
        self.yield_turn(client).await;
        room
    }

    /// `next_round` for work on an answer that already counts as unsent.
    pub async fn yield_turn(&self, client: IpAddr) {
        let client = self.clients.client(client);
        let _place = client.round.acquire().await;
        tokio::task::yield_now().await;
    }

    /// Each queue serves in order of arrival. A connection or client has only as many places in the next as slots.
    pub async fn turn(&self, client: IpAddr, work: Work) -> Turn {
        let own = self.slots.take(work).await;
        drop(self.room().await);
        let client = self.clients.client(client);
        Turn { _permits: [own, client.slots.take(work).await, self.clients.slots.take(work).await], _client: client }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.clients.table().close(self.number);
    }
}

/// Counts bytes for a connection until it is dropped.
pub struct Hold {
    connection: Arc<Connection>,
    purpose: Use,
    bytes: usize,
}

impl Hold {
    pub fn resize(&mut self, bytes: usize) {
        let Connection { clients, usage, released, .. } = &*self.connection;
        let (own, before) = (&usage.held[self.purpose as usize], std::mem::replace(&mut self.bytes, bytes));
        if bytes < before {
            own.fetch_sub(before - bytes, Relaxed);
            clients.held.fetch_sub(before - bytes, Relaxed);
            released.notify_waiters();
        } else if bytes > before {
            own.fetch_add(bytes - before, Relaxed);
            if clients.held.fetch_add(bytes - before, Relaxed) + bytes - before > HELD_BYTES {
                clients.close_largest();
            }
        }
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        self.resize(0);
    }
}
