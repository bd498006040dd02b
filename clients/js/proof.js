// Checks that the network ordered a transaction, trusting nobody but its committee: the steps of docs/verify_proof.py, which
// explains them, in the same order.

import { equationHolds } from "#ed25519";
import { etc, getPublicKey } from "@noble/ed25519";
import { blake2b } from "@noble/hashes/blake2.js";
import { sha512 } from "@noble/hashes/sha2.js";
import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { checkOptions } from "./arguments.js";

const P = 2n ** 255n - 19n;
const ORDER_8_Y = 2707385501144840649318225287225658788936804267575313519463743609750303402022n;
const SMALL_ORDER_YS = [0n, 1n, P - 1n, ORDER_8_Y, P - ORDER_8_Y];
const HEADER_BYTES = 153;
const NAMESPACES_MAX = 32;
const GROUP_TAG = 0xff;
const SCOPE_PREBLOCK = [10, 0, 1];

export class ProofError extends Error {
  name = "ProofError";
}

function need(condition, text) {
  if (!condition) throw new ProofError(text);
}

export const digestOf = (data) => blake2b(data, { dkLen: 32 });

/** Of an Ed25519 seed. The library brings no hash of its own. */
export function publicKeyOf(seed) {
  etc.sha512Sync ??= (...parts) => sha512(concatBytes(...parts));
  return getPublicKey(seed);
}

function number(data) {
  let hex = "";
  for (const byte of data) hex = (byte + 256).toString(16).slice(1) + hex;
  return BigInt(`0x${hex}`);
}

export const isEqual = (a, b) => a.length === b.length && a.every((byte, i) => byte === b[i]);

// ---- is it signed? ------------------------------------------------------------------------------

/** False for a point of small order, which would fit too much, and for a second spelling of a point. */
function isSound(point) {
  const y = number(point) & (2n ** 255n - 1n);
  return y < P && !SMALL_ORDER_YS.includes(y);
}

export const isSigned = (message, signature, key) => isSound(key) && isSound(signature.subarray(0, 32)) && equationHolds(message, signature, key);

// ---- who signed it? -----------------------------------------------------------------------------

const stakeOf = (members) => members.reduce((sum, member) => sum + member.stake, 0);

function checkCertificate(data, digest, { authorities }) {
  const count = Math.floor(data.length / 65);
  need(data.length === 2 + 65 * count && data[0] === count && data[1 + count] === count, "certificate: not of its format");
  const signers = [...data.slice(1, 1 + count)];
  need(signers.every((signer, i) => i === 0 || signers[i - 1] < signer),
    "certificate: signers must ascend, so that each counts once");
  need(signers.every((signer) => signer < authorities.length), "certificate: a signer is not in the committee");
  const total = stakeOf(authorities);
  const stake = stakeOf(signers.map((signer) => authorities[signer]));
  const quorum = total - Math.floor((total - 1) / 3);
  need(stake >= quorum, `certificate: signed by a stake of ${stake}, expected at least ${quorum}`);
  const message = concatBytes(Uint8Array.from(SCOPE_PREBLOCK), digest);
  signers.forEach((signer, i) => {
    const { key, name } = authorities[signer];
    const signature = data.slice(2 + count + 64 * i, 2 + count + 64 * (i + 1));
    need(isSigned(message, signature, hexToBytes(key)), `certificate: the signature of ${name} is wrong`);
  });
}

// ---- what did they sign? ------------------------------------------------------------------------

/** The bytes below a tree's root, from their beginning. */
function* walk(pages, root) {
  const page = pages.get(bytesToHex(root));
  need(page, `pages: ${bytesToHex(root)} is missing`);
  if (page[0] === 0) yield page.subarray(5);
  else for (let at = 6; at < page.length; at += 33) yield* walk(pages, page.slice(at, at + 32));
}

/** Reads what comes in pieces. */
class Content {
  constructor(pieces, lack = "the pre-block has nothing at this batch and offset") {
    Object.assign(this, { pieces, lack, piece: new Uint8Array() });
  }

  take(count) {
    if (this.piece.length >= count) {
      const whole = this.piece;
      this.piece = whole.subarray(count);
      return whole.subarray(0, count);
    }
    const taken = [];
    for (let missing = count; missing > 0; missing -= taken.at(-1).length) {
      if (this.piece.length === 0) {
        const { value, done } = this.pieces.next();
        need(!done, this.lack);
        this.piece = value;
      }
      taken.push(this.piece.subarray(0, missing));
      this.piece = this.piece.subarray(missing);
    }
    return concatBytes(...taken);
  }

  takeTransaction() {
    need(this.take(1)[0] === 0x0a, "the batch has no transaction at this offset");
    return this.takeVector();
  }

  takeVector() {
    let length = 0;
    for (let shift = 0, byte = 128; byte >= 128; shift += 7) {
      need(shift < 28, "a length is too long");
      [byte] = this.take(1);
      length += (byte & 127) * 2 ** shift;
    }
    return this.take(length);
  }
}

// ---- whose turn was it? -------------------------------------------------------------------------

function namespaceOf([version, namespace]) {
  need(version === 1 || (version === 2 && namespace > 0 && namespace < NAMESPACES_MAX), "headers: of an unknown version or namespace");
  return version === 2 ? namespace : 0;
}

export function checkNamespace(value) {
  if (Number.isInteger(value) && value >= 0 && value < NAMESPACES_MAX) return;
  throw new TypeError(`namespace: expected 0 to ${NAMESPACES_MAX - 1}, got ${typeof value === "number" ? value : typeof value}`);
}

const indexOf = (header) => number(header.slice(9, 17));
const timestampOf = (header) => number(header.slice(89, 97));
export const epochOf = (header) => Number(number(header.slice(namespaceOf(header) ? 2 : 1, 9)));
const hasBatches = (header) => number(header.slice(129, 133)) > 0n;
const split = (data, size) => Array.from({ length: Math.ceil(data.length / size) }, (_, i) => data.slice(i * size, (i + 1) * size));

function rootOf(body) {
  const page = (kind, data) => digestOf(concatBytes(Uint8Array.of(kind, 0, 0, data.length >> 8, data.length), data));
  const leaves = split(body, 4000).map((data) => page(0, data));
  return leaves.length === 1 ? leaves[0] : page(1, Uint8Array.from(leaves.flatMap((leaf) => [0, ...leaf])));
}

const committeeOf = (body) => ({
  network: bytesToHex(body.slice(84, 116)),
  epoch: Number(number(body.slice(116, 124))),
  authorities: split(body.slice(125), 68).map((member, i) =>
    ({ name: `member ${i + 1}`, key: bytesToHex(member.slice(0, 32)), stake: Number(number(member.slice(64))) })),
});

function countNamespaces(file) {
  try {
    const { namespaces } = JSON.parse(new TextDecoder().decode(file));
    return Number.isInteger(namespaces) ? namespaces : 1;
  } catch {
    return 1;
  }
}

/** [header, certificate, body, file] of each handover, also of those in a group. */
function* readHandovers(data) {
  const stream = new Content([data].values(), "handovers: one is cut");
  for (let left = data; left.length > 0; left = stream.piece) {
    const others = left[0] === GROUP_TAG ? stream.take(2)[1] : 0;
    need(left[0] !== GROUP_TAG || (others > 0 && others < NAMESPACES_MAX), "handovers: a group has a wrong count");
    const heads = Array.from({ length: others + 1 }, () => {
      const [header, count] = [stream.take(HEADER_BYTES), stream.take(1)];
      return [header, concatBytes(count, stream.take(1 + 65 * count[0]))];
    });
    const [body, file] = [stream.takeVector(), stream.takeVector()];
    for (const [header, certificate] of heads) {
      need(!hasBatches(header) && isEqual(header.slice(97, 129), rootOf(body)) && isEqual(body.slice(52, 84), digestOf(file)),
        "handovers: one is none");
      yield [header, certificate, body, file];
    }
  }
}

/** The committees from the trusted one on, and the header that ended each but the last. */
export class Lineage {
  constructor(first, namespace) {
    this.namespace = namespace;
    this.committees = [first];
    this.ends = []; // has holes where only the handover of another namespace is known
    this.bodies = [];
    this.hasNamespace = [namespace === 0]; // for each committee
  }

  get newestEpoch() {
    return this.committees.at(-1).epoch;
  }

  /** A copy that ends with the committee of `epoch`, or with the newest one before it. */
  upTo(epoch) {
    const count = Math.max(epoch - this.committees[0].epoch, 0);
    return Object.assign(new Lineage(this.committees[0], this.namespace), {
      ends: this.ends.slice(0, count),
      bodies: this.bodies.slice(0, count),
      committees: this.committees.slice(0, count + 1),
      hasNamespace: this.hasNamespace.slice(0, count + 1),
    });
  }

  signers(header) {
    const at = epochOf(header) - this.committees[0].epoch;
    const [begin, end] = namespaceOf(header) === this.namespace ? [this.ends[at - 1], this.ends[at]] : [];
    need(this.committees[at], "headers: of another epoch than the committee and its handovers");
    need(namespaceOf(header) !== this.namespace || this.hasNamespace[at], "headers: of an epoch without their namespace");
    if (begin) {
      const behind = indexOf(header) - indexOf(begin);
      need(behind > 1n || (behind === 1n && isEqual(header.slice(17, 49), digestOf(begin))), "headers: before their epoch began");
    }
    if (end) need(indexOf(header) < indexOf(end) || isEqual(header, end), "headers: behind the end of their epoch");
    if (hasBatches(header)) {
      need(!begin || timestampOf(header) > timestampOf(begin), "headers: dated before their epoch began");
      need(!end || timestampOf(header) < timestampOf(end), "headers: dated after the end of their epoch");
    }
    return this.committees[at];
  }

  /** Its signers whose keys are in the newest committee are too few there to include an honest member. */
  isForgeable(certificate, { authorities }) {
    const keys = new Set([...certificate.slice(1, 1 + certificate[0])].map((signer) => authorities[signer].key));
    const members = this.committees.at(-1).authorities;
    return stakeOf(members.filter(({ key }) => keys.has(key))) <= Math.floor((stakeOf(members) - 1) / 3);
  }

  /** Retired keys can sign a handover of any namespace, so an epoch that had ended before this call gains none. */
  add(handovers) {
    const ended = this.bodies.length;
    for (const [header, certificate, body, file] of readHandovers(handovers)) this.addOne(header, certificate, body, file, ended);
  }

  addOne(header, certificate, body, file, ended) {
    const at = epochOf(header) - this.committees[0].epoch;
    const [isNew, isOwn, end] = [at === this.bodies.length, namespaceOf(header) === this.namespace, this.ends[at]];
    if (at < 0 || (end && isEqual(end, header))) return;
    const old = this.signers(header);
    need(isNew || (isEqual(body, this.bodies[at]) && !(isOwn && end)), "handovers: two ends of one epoch");
    if (!isNew && (at < ended || !isOwn)) return;
    checkCertificate(certificate, digestOf(header), old);
    const next = committeeOf(body);
    need(next.network === old.network && next.epoch === old.epoch + 1, "handovers: one does not follow");
    this.committees[at + 1] = next;
    this.bodies[at] = body;
    this.hasNamespace[at + 1] = this.hasNamespace[at] || this.namespace < countNamespaces(file);
    if (isOwn) this.ends[at] = header;
  }
}

// ---- the proof ----------------------------------------------------------------------------------

const isIndex = (value) => Number.isSafeInteger(value) && value >= 0;

export const bare = (hex) => hex.replace(/^0x/i, "");
const unhex = (hex) => hexToBytes(bare(hex));

/** Takes a parsed document, or the bytes of its file: UTF-8 or UTF-16, with or without a byte order mark. */
function parse(document, name) {
  if (!ArrayBuffer.isView(document)) return document;
  const [first, second] = document;
  const encoding = first === 0xff || second === 0 ? "utf-16le" : first === 0xfe || first === 0 ? "utf-16be" : "utf-8";
  try {
    return JSON.parse(new TextDecoder(encoding).decode(document));
  } catch (error) {
    throw new ProofError(`${name}: not JSON: ${error.message.replace(/\s+/g, " ")}`);
  }
}

export function readCommittee(document) {
  const committee = parse(document, "committee");
  need(Array.isArray(committee?.authorities), "committee: expected the content of committee.json, with authorities");
  for (const [name, value] of [["epoch", committee.epoch], ...committee.authorities.map((member) => ["stake", member?.stake])])
    need(isIndex(value), `committee: ${name}: expected an integer from 0, got ${JSON.stringify(value)}`);
  for (const { key } of committee.authorities)
    need(typeof key === "string" && /^(0x)?[0-9a-f]{64}$/i.test(key), `committee: key: expected 64 hex digits, got ${JSON.stringify(key)}`);
  const authorities = committee.authorities.map((member) => ({ ...member, key: bare(member.key).toLowerCase() }));
  return { network: bare(String(committee.network)).toLowerCase(), epoch: committee.epoch, authorities };
}

/** The proof's fields, decoded. */
export function readProof(proof) {
  try {
    const pages = proof.pages.map(unhex);
    return {
      transaction: unhex(proof.transaction),
      headers: proof.headers.map(unhex),
      certificate: unhex(proof.certificate),
      handovers: unhex(proof.handovers ?? ""),
      pages: new Map(pages.map((page) => [bytesToHex(digestOf(page)), page])),
    };
  } catch (error) {
    throw new ProofError(`not a proof: ${error.message}`);
  }
}

function checkHeaders(headers, namespace) {
  need(headers.length > 0 && headers.every((header) => header.length === HEADER_BYTES), "headers: expected 153 bytes each");
  for (const theirs of headers.map(namespaceOf))
    need(theirs === namespace, `headers: of namespace ${theirs}; expected namespace ${namespace}`);
  headers.slice(1).forEach((header, i) => {
    const before = headers[i];
    need(isEqual(header.slice(17, 49), digestOf(before)) && indexOf(header) === indexOf(before) + 1n,
      `headers: pre-block ${indexOf(header)} does not follow ${indexOf(before)}`);
  });
  need(hasBatches(headers[0]), "headers: the first has no batches");
}

const needEnd = (end, namespace) =>
  need(end, `a retired committee signed it, and no known handover of namespace ${namespace} ends its epoch`);

export function verifyProof(proof, committee, known = new Uint8Array(), options = {}) {
  const { strict = false, trustRetiredKeys = false, namespace = 0 } = checkOptions(options, ["strict", "trustRetiredKeys", "namespace"]);
  if (!ArrayBuffer.isView(known)) throw new TypeError(`known: expected a Uint8Array, got ${typeof known}`);
  checkNamespace(namespace);
  const [fields, lineage] = [parse(proof, "proof"), new Lineage(readCommittee(committee), namespace)];
  lineage.add(known);
  const { proven, end, isForgeable } = checkProof(fields, lineage);
  if (strict ? !proven.retired : !isForgeable || trustRetiredKeys) return proven;
  needEnd(end, namespace);
  const waiver = strict ? "" : "; if you saved it before the handover, set trustRetiredKeys";
  throw new ProofError(
    `a retired committee signed it, and its headers do not reach the handover; use Network.verify, or get the proof with ?linked=1${waiver}`);
}

/** Follows the hash chain from a proof of an ended epoch to the handover. `fetchPage` gives the headers after an index. */
export async function verifyLinked(proof, lineage, strict, fetchPage) {
  const { proven, last, end, isForgeable } = checkProof(proof, lineage);
  if (!(strict ? proven.retired : isForgeable)) return proven;
  needEnd(end, lineage.namespace);
  let [header, index] = [last, indexOf(last)];
  while (index < indexOf(end)) {
    const page = (await fetchPage(index)).slice(0, Number(indexOf(end) - index));
    need(page.length > 0, `link: no headers after pre-block ${index}, expected them up to the handover at ${indexOf(end)}`);
    for (const later of page) {
      need(later.length === HEADER_BYTES && isEqual(later.slice(17, 49), digestOf(header)),
        `link: pre-block ${index + 1n} does not follow ${index}`);
      [header, index] = [later, index + 1n];
    }
  }
  need(isEqual(header, end), "link: the headers do not lead to the known handover");
  return { ...proven, retired: false };
}

/** Adds the proof's handovers to `lineage`. */
function checkProof(proof, lineage) {
  const { transaction, headers, certificate, handovers, pages } = readProof(proof);
  const { batch, offset } = proof;
  need(isIndex(batch) && isIndex(offset), "batch, offset: expected integers from 0, without quotes or a point");
  checkHeaders(headers, lineage.namespace);
  need(proof.next_epoch === undefined, "handovers: only a page of them; ask again with next_epoch as known_epoch");
  lineage.add(handovers);
  const signers = headers.map((header) => lineage.signers(header)).at(-1); // each header must lie within its epoch
  checkCertificate(certificate, digestOf(headers.at(-1)), signers);

  const manifest = new Content(walk(pages, headers[0].slice(97, 129)));
  for (let i = 0; i < batch; i++) manifest.take(32);
  const transactions = new Content(walk(pages, manifest.take(32)));
  for (let i = 0; i < offset; i++) transactions.takeTransaction();
  need(isEqual(transactions.takeTransaction(), transaction), "another transaction is at this batch and offset");
  const last = headers.at(-1);
  const end = lineage.ends[epochOf(last) - lineage.committees[0].epoch];
  const proven = {
    transaction,
    hash: bytesToHex(digestOf(transaction)),
    preblock: Number(number(headers[0].slice(9, 17))),
    batch,
    offset,
    timestamp: Number(timestampOf(headers[0])),
    retired: signers !== lineage.committees.at(-1) && !(end && isEqual(last, end)),
  };
  return { proven, last, end, isForgeable: proven.retired && lineage.isForgeable(certificate, signers) };
}
