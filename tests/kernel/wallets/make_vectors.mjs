// make_vectors.mjs > vectors.txt: calls signed by Taquito's signer and by ethers, and variants that must be refused.
// Run a copy of it in a folder after `npm install @taquito/signer@24.2.0 @taquito/utils@24.2.0 ethers@6.17.0 @noble/curves@1.9.7`.
// It uses no code of DSN: the formats are those of docs/spec/formats.md.
import { createHash } from 'node:crypto';
import { ed25519, ED25519_TORSION_SUBGROUP } from '@noble/curves/ed25519';
import { p256 } from '@noble/curves/p256';
import { secp256k1 } from '@noble/curves/secp256k1';
import { blake2b } from '@noble/hashes/blake2b';
import { InMemorySigner } from '@taquito/signer';
import { b58DecodeAddress, b58DecodeAndCheckPrefix, b58Encode, PrefixV2 } from '@taquito/utils';
import { Wallet } from 'ethers';

const ROLLUP = 'sr1Ghq66tYK9y3r8CC1Tf8i8m5nxh8nTvZEf';
const SCHEMES = ['tz1', 'tz2', 'tz3', 'ethereum'];
const SECRET_PREFIXES = [PrefixV2.Ed25519Seed, PrefixV2.Secp256k1SecretKey, PrefixV2.P256SecretKey];
const PAYMENT = { nonce: 0x8123456789abcdefn, expires: 1798481400, maxFee: 2000n,
  action: 'pay 1.5 tez to tz1VSUr8wwNhLAzempoch5d6hLRiTh8Cjcjb' };

const hash = (name, ...parts) => createHash(name).update(Buffer.concat(parts.map((part) => Buffer.from(part)))).digest();
const bigEndian = (number, bytes) => Buffer.from(BigInt(number).toString(16).padStart(2 * bytes, '0'), 'hex');
const littleEndian = (number) => bigEndian(number, 32).reverse();
const numberOf = (bytes) => BigInt('0x' + Buffer.from(bytes).toString('hex'));
const expiry = ({ expires }) => (expires ? new Date(expires * 1000).toISOString().replace('.000', '') : 'never');

function payload(call) {
  const text = 'Tezos Signed Message: ' + (call.version === 2
    ? `${call.action}\n\nExpires: ${expiry(call)}\nMax fee: ${call.maxFee}\nDSN rollup: ${ROLLUP}\nNonce: ${call.nonce}`
    : `rollup ${ROLLUP}, expires ${expiry(call)}, max fee ${call.maxFee}, nonce ${call.nonce}: ${call.action}`);
  return Buffer.concat([Buffer.from([5, 1]), bigEndian(text.length, 4), Buffer.from(text)]);
}

async function sign(scheme, secret, fields) {
  if (scheme === 3) {
    const wallet = new Wallet('0x' + secret.toString('hex'));
    const types = { Call: [['action', 'string'], ['rollup', 'string'], ['expires', 'string'], ['maxFee', 'uint64'],
      ['nonce', 'uint64']].map(([name, type]) => ({ name, type })) };
    const signature = await wallet.signTypedData({ name: 'DSN', version: String(fields.version ?? 1) }, types,
      { ...fields, rollup: ROLLUP, expires: expiry(fields) });
    const signer = Buffer.from(wallet.address.slice(2), 'hex');
    return { ...fields, scheme, signer, signature: Buffer.from(signature.slice(2), 'hex'), sender: 'ff00' + signer.toString('hex') };
  }
  const wallet = new InMemorySigner(b58Encode(secret, SECRET_PREFIXES[scheme]));
  const { prefixSig } = await wallet.sign(payload(fields).toString('hex'));
  return { ...fields, scheme, signer: b58DecodeAndCheckPrefix(await wallet.publicKey())[0],
    signature: Buffer.from(b58DecodeAndCheckPrefix(prefixSig)[0]), sender: b58DecodeAddress(await wallet.publicKeyHash()) };
}

function print(name, isValid, call) {
  const bytes = Buffer.concat([Buffer.from('DSC'), Buffer.from([call.version ?? 1, call.scheme]), call.signer,
    bigEndian(call.nonce, 8), bigEndian(call.expires, 4), bigEndian(call.maxFee, 8), call.signature, Buffer.from(call.action)]);
  console.log(`${SCHEMES[call.scheme]}_${name}`, isValid ? call.sender : 'refused', ROLLUP, bytes.toString('hex'));
}

function printEcdsaVariants(call) {
  const { n, Fp } = (call.scheme === 2 ? p256 : secp256k1).CURVE;
  const [r, s, v] = [numberOf(call.signature.subarray(0, 32)), numberOf(call.signature.subarray(32, 64)), call.signature.subarray(64)];
  const signed = (newR, newS, newV = v) => ({ ...call, signature: Buffer.concat([bigEndian(newR, 32), bigEndian(newS, 32), newV]) });
  // Octez verifies tz2 with libsecp256k1, which refuses a high s, and tz3 with HACL*, which accepts it.
  print('high_s', call.scheme === 2, signed(r, n - s, v.map((byte) => 55 - byte)));
  for (const [name, value] of [['zero', 0n], ['order', n], ['all_ones', 2n ** 256n - 1n]]) {
    print(`r_${name}`, false, signed(value, s));
    print(`s_${name}`, false, signed(r, value));
  }
  print('signature_of_zeros', false, signed(0n, 0n));
  if (call.scheme === 3) {
    for (const other of [0, 1, 29, 30, 55 - v[0]]) print(`v_${other}`, false, signed(r, s, Buffer.from([other])));
    print('r_off_curve', false, signed(5n, s));
    print('zero_address', false, { ...signed(0n, 0n), signer: Buffer.alloc(20) });
    return;
  }
  const x = numberOf(call.signer.subarray(1));
  const keyed = (tag, newX) => ({ ...call, signer: Buffer.concat([Buffer.from([tag]), bigEndian(newX, 32)]) });
  for (const tag of [0, 4, call.signer[0] ^ 1, call.signer[0] + 4]) print(`key_tag_${tag}`, false, keyed(tag, x));
  print('key_off_curve', false, keyed(2, call.scheme === 2 ? 1n : 5n));
  print('key_x_is_p', false, keyed(2, Fp.ORDER));
}

// A key and an R with a part of small order. Without the cofactor, the equation holds only if these parts cancel.
function printEd25519Variants(call) {
  const Point = ed25519.ExtendedPoint;
  const { n, Fp } = ed25519.CURVE;
  const torsion = ED25519_TORSION_SUBGROUP.map((hex) => Point.fromHex(hex));
  const forge = (name, a, keyPart, r, noncePart, cancels) => {
    const [A, R] = [[a, keyPart], [r, noncePart]].map(([k, part]) => Point.BASE.multiplyUnsafe(k).add(part).toRawBytes());
    for (let nonce = 0n; ; nonce++) {
      const h = numberOf(hash('sha512', R, A, blake2b(payload({ ...call, nonce }), { dkLen: 32 })).reverse()) % n;
      if (keyPart.multiplyUnsafe(h).add(noncePart).equals(Point.ZERO) !== cancels) continue;
      return print(name, cancels && a !== 0n && r !== 0n, { ...call, nonce, signer: A,
        sender: '0000' + Buffer.from(blake2b(A, { dkLen: 20 })).toString('hex'),
        signature: Buffer.concat([R, littleEndian((r + h * a) % n)]) });
    }
  };
  const generator = torsion.find((point) => !point.double().double().equals(Point.ZERO));
  torsion.forEach((part, i) => {
    forge(`torsion_cancels_${i}`, 1234n, generator, 5678n, part, true);
    forge(`torsion_remains_${i}`, 1234n, generator, 5678n, part, false);
  });
  forge('key_of_small_order', 0n, generator, 5678n, Point.ZERO, true);
  forge('key_is_identity', 0n, Point.ZERO, 5678n, Point.ZERO, true);
  forge('r_is_identity', 1234n, Point.ZERO, 0n, Point.ZERO, true);
  const [R, s] = [call.signature.subarray(0, 32), numberOf(Buffer.from(call.signature.subarray(32)).reverse())];
  print('s_plus_order', false, { ...call, signature: Buffer.concat([R, littleEndian(s + n)]) });
  print('signature_of_zeros', false, { ...call, signature: Buffer.alloc(64) });
  for (const [name, y] of [['off_curve', 2n], ['above_p', Fp.ORDER + 3n]]) {
    print(`key_${name}`, false, { ...call, signer: littleEndian(y) });
    print(`r_${name}`, false, { ...call, signature: Buffer.concat([littleEndian(y), littleEndian(s)]) });
  }
}

console.log('# Written by make_vectors.mjs. Name, the sender or "refused", rollup, transaction.');
for (const scheme of SCHEMES.keys()) {
  const secret = (i) => hash('sha256', `wallet ${scheme} ${i}`);
  for (let i = 0; i < 6; i++) print(`payment_${i}`, true, await sign(scheme, secret(i), PAYMENT));
  print('smallest', true, await sign(scheme, secret(6), { nonce: 0n, expires: 0, maxFee: 0n, action: ' ' }));
  print('one_keccak_block', true, await sign(scheme, secret(7), { ...PAYMENT, action: '"\\'.repeat(68) }));
  print('largest', true, await sign(scheme, secret(8),
    { nonce: 2n ** 64n - 1n, expires: 2 ** 32 - 1, maxFee: 2n ** 64n - 1n, action: '~'.repeat(2048) }));
  (scheme === 0 ? printEd25519Variants : printEcdsaVariants)(await sign(scheme, secret(0), PAYMENT));
}

// A signature of one version is none of the other, even if the action repeats the other's text.
for (const scheme of SCHEMES.keys()) {
  const secret = hash('sha256', `wallet ${scheme} version 2`);
  const [first, second] = [await sign(scheme, secret, PAYMENT), await sign(scheme, secret, { ...PAYMENT, version: 2 })];
  print('v2_payment', true, second);
  print('v2_smallest', true, await sign(scheme, secret, { version: 2, nonce: 0n, expires: 0, maxFee: 0n, action: ' ' }));
  print('v2_largest', true, await sign(scheme, secret,
    { version: 2, nonce: 2n ** 64n - 1n, expires: 2 ** 32 - 1, maxFee: 2n ** 64n - 1n, action: '~'.repeat(2048) }));
  print('v2_sent_as_v1', false, { ...second, version: 1 });
  print('v1_sent_as_v2', false, { ...first, version: 2 });
  print('v1_text_as_v2_action', false, { ...first, version: 2, action: payload(first).toString().split('Message: ')[1] });
}
