//! A seeded adversary plays an L1 that adds and abolishes kinds of account, and sends messages that no kernel knows.
//!
//! **Invariant: nothing that L1 adds loses funds.**
//!
//! 1. Every deposit that the bridge accepted is credited, whatever kind of account signed it.
//! 2. No withdrawal is accepted for a kind that L1 has not shown.
//! 3. A message that L1 refuses fails no other withdrawal, and blocks no upgrade. So each message has one withdrawal, and
//!    the kernel never waits for L1, which here executes nothing.

use super::*;
use evm_chain::receiver::SHOWN_SLOT;
use std::collections::BTreeSet;

const SEEDS: u64 = 12;
const LEVELS: i64 = 24;
const LEVEL_SECONDS: i64 = 10;
const NOTICE_LEVELS: i64 = 3;

/// By their tags.
const RECEIVERS: [(u8, &str); 8] = [
    (0, RECEIVER),
    (1, "tz29sUbQkQxxNVXNWmxepLyN4L4iStKf9x8Y"),
    (2, "tz3MtHYjeH6Vm7yfw32upJRjsgxEDiVdgA85"),
    (3, "tz4AZVWxErWrgscYDD5kUwPzRGDEjbwhTeLz"),
    (4, "tz5NaJUH8ieQ5W4qdUA1UtrNEd6kWRybgbMZ"),
    (5, "tz6BFWSVjJ4m1FhhueCr9XpcnCMm2KSLgGoU"),
    (7, TZ7),
    (TZA_TAG, TZA),
];

/// Tags, with the lengths of their hashes. No protocol has the last three yet.
const SIGNERS: [(u8, usize); 8] = [(0, 20), (3, 20), (4, 20), (7, 20), (TZA_TAG, 20), (9, 20), (10, 32), (11, 16)];

struct Adversary {
    random: [u8; 32],
    machine: Machine,
    nonce: u64,
    deposited: u64,
    shown: BTreeSet<u8>,
    /// The message of each accepted withdrawal.
    accepted: Vec<Vec<u8>>,
    /// What the present level must send.
    outbox: Vec<Vec<u8>>,
    /// The tag of each withdrawal's receiver, and whether it was accepted.
    tried: BTreeSet<(u8, bool)>,
}

impl Adversary {
    fn new(seed: u64) -> Self {
        let machine = Machine::new();
        machine.write(&Key::Account(ALICE.address()).path(), 0, &[1]);
        machine.write("/evm/config/upgrade_notice", 0, &(NOTICE_LEVELS * LEVEL_SECONDS).to_be_bytes());
        Self {
            random: keccak256(seed.to_be_bytes()).0,
            machine,
            nonce: 0,
            deposited: 0,
            shown: BTreeSet::new(),
            accepted: vec![],
            outbox: vec![],
            tried: BTreeSet::new(),
        }
    }

    fn below(&mut self, end: usize) -> usize {
        self.random = keccak256(self.random).0;
        usize::from(self.random[0]) % end
    }

    /// Its hash is full of tags, so a kernel that reads the wrong byte sees one.
    fn signer(&mut self) -> Vec<u8> {
        let (tag, length) = SIGNERS[self.below(SIGNERS.len())];
        [vec![tag], vec![[7, TZA_TAG][self.below(2)]; length]].concat()
    }

    fn signed(&mut self, message: Vec<u8>) -> Vec<u8> {
        let (signer, end) = (self.signer(), message.len() - ROLLUP.len());
        [&message[..end - 21], &signer, &message[end..]].concat()
    }

    fn deposit(&mut self) -> Vec<u8> {
        let plain = deposit("aa", ROLLUP);
        let tag_at = plain.len() - ROLLUP.len() - 21;
        let message = self.signed(plain);
        self.shown.insert(message[tag_at]);
        self.deposited += 100;
        message
    }

    /// It credits nobody, and shows no kind.
    fn noise(&mut self) -> Vec<u8> {
        let real = self.signed(deposit("aa", ROLLUP));
        match self.below(6) {
            0 => self.signed(deposit("cc", ROLLUP)),
            1 => self.signed(deposit("aa", [0; 20])),
            2 => external(real),
            3 => [&[0, 4, 0, 0, 0, 8][..], b"v027_027"].concat(), // a migration
            4 => [&[0, 5 + self.below(251) as u8], &real[2..]].concat(),
            _ => self.signed(order(0xaa, b"")),
        }
    }

    fn withdraw(&mut self) -> Vec<u8> {
        let ((tag, receiver), mutez) = (RECEIVERS[self.below(RECEIVERS.len())], 1 + self.below(200) as u64);
        let is_accepted = tag <= 3 || ([7, TZA_TAG].contains(&tag) && self.shown.contains(&tag));
        self.tried.insert((tag, is_accepted));
        if is_accepted {
            let message = micheline::withdrawal(&[0xaa; 20].into(), self.accepted.len() as u64 + 1, receiver, mutez);
            self.accepted.push(message.clone());
            self.outbox.push(message);
        }
        self.nonce += 1;
        external(ALICE.sign(withdraw(self.nonce - 1, mutez, receiver)))
    }

    fn resend(&mut self) -> Vec<u8> {
        let index = self.below(self.accepted.len() + 2);
        let copy = self.accepted.get(index).cloned();
        let number = if copy.is_some() { index as u64 + 1 } else { SHOWN_SLOT.to() };
        self.outbox.extend(copy);
        self.nonce += 1;
        external(ALICE.sign(resend(self.nonce - 1, number)))
    }

    fn message(&mut self) -> Vec<u8> {
        match self.below(8) {
            0 => self.deposit(),
            1..4 => self.noise(),
            4..7 => self.withdraw(),
            _ => self.resend(),
        }
    }
}

#[test]
fn nothing_that_l1_adds_loses_funds() {
    let mut tried = BTreeSet::new();
    for seed in 0..SEEDS {
        let mut it = Adversary::new(seed);
        let announced_in = 1 + it.below((LEVELS - 2 * NOTICE_LEVELS - 2) as usize) as i64;
        for level in 1..=LEVELS {
            let mut messages: Vec<_> = (0..it.below(8)).map(|_| it.message()).collect();
            if level == announced_in {
                messages.push(it.signed(order(ADMIN, &[7; 33])));
            }
            let (outbox, place) = (it.machine.level(level * LEVEL_SECONDS, messages), format!("{seed}, {level}"));
            assert_eq!(it.machine.account(CAROL).balance, U256::from(it.deposited) * WEI_PER_MUTEZ, "{place}");
            assert_eq!(outbox, std::mem::take(&mut it.outbox), "{place}");
            assert_eq!(it.machine.account(ALICE.address()).nonce, it.nonce, "{place}");
            // The notice, and the same time for the exits. Each of the two can begin a level late.
            let (is_installed, due) = (it.machine.installed.get().is_some(), announced_in + 2 * NOTICE_LEVELS);
            assert!(if is_installed { level >= due } else { level < due + 2 }, "{place}");
        }
        tried.append(&mut it.tried);
    }
    assert_eq!(tried.len(), RECEIVERS.len() + 2, "tz7 and tza must have both outcomes");
}
