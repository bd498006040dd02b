// transfers.mjs KEY FIRST_NONCE COUNT TOKEN: prints signed token transfers, each to a new account.
//
// It signs with 1 as ECDSA's secret nonce, which needs no curve arithmetic and reveals the key. Use only public keys of
// tests with it.
import {concat, keccak256, pad, serializeTransaction, toHex} from 'viem';

const ORDER = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
const GENERATOR_X = 0x79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798n;

const [key, first, count, to] = process.argv.slice(2);
for (let nonce = Number(first); nonce < Number(first) + Number(count); nonce++) {
  const data = concat(['0xa9059cbb', pad(keccak256(toHex(nonce)).slice(0, 42)), pad('0x01')]);
  const transaction = {chainId: 1337, nonce, to, data, gas: 1n << 24n, maxFeePerGas: 1_000_000_000_000n};
  const s = (BigInt(keccak256(serializeTransaction(transaction))) + GENERATOR_X * BigInt(key)) % ORDER;
  const isHigh = s > ORDER / 2n;
  console.log(serializeTransaction(transaction, {r: toHex(GENERATOR_X), s: toHex(isHigh ? ORDER - s : s), yParity: +isHigh}));
}
