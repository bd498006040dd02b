/* A transaction's hash: BLAKE2b-256 (RFC 7693), which browsers lack. */

const BLOCK_BYTES = 128, DIGEST_BYTES = 32, ROUNDS = 12;
const IV = [0x6a09e667f3bcc908n, 0xbb67ae8584caa73bn, 0x3c6ef372fe94f82bn, 0xa54ff53a5f1d36f1n,
  0x510e527fade682d1n, 0x9b05688c2b3e6c1fn, 0x1f83d9abfb41bd6bn, 0x5be0cd19137e2179n];
const SIGMA = ['0123456789abcdef', 'ea489fd61c02b753', 'b8c052fdae367194', '7931dcbe265a40f8', '905724afe1bc683d',
  '2c6a0b834d75fe19', 'c51fed4a0763928b', 'db7ec13950f4862a', '6fe9b308c2d714a5', 'a2847615fb9e3cd0'];
const QUARTERS = [[0, 4, 8, 12], [1, 5, 9, 13], [2, 6, 10, 14], [3, 7, 11, 15], [0, 5, 10, 15], [1, 6, 11, 12], [2, 7, 8, 13], [3, 4, 9, 14]];

/** @type {(word: bigint, bits: bigint) => bigint} The array that takes the result cuts it to 64 bits. */
const rotate = (word, bits) => word >> bits | word << 64n - bits;

/**
 * @param {BigUint64Array} state
 * @param {DataView} block
 * @param {number} length of the input up to the end of this block
 * @param {boolean} isLast
 */
function compress(state, block, length, isLast) {
  const v = BigUint64Array.of(...state, ...IV);
  v[12] ^= BigInt(length);
  if (isLast) v[14] = ~v[14];
  for (let round = 0; round < ROUNDS; round++) {
    [...SIGMA[round % SIGMA.length]].forEach((digit, i) => {
      const [a, b, c, d] = QUARTERS[i >> 1];
      v[a] += v[b] + block.getBigUint64(8 * parseInt(digit, 16), true);
      v[d] = rotate(v[d] ^ v[a], i % 2 ? 16n : 32n);
      v[c] += v[d];
      v[b] = rotate(v[b] ^ v[c], i % 2 ? 63n : 24n);
    });
  }
  state.forEach((_, i) => { state[i] ^= v[i] ^ v[i + 8]; });
}

/**
 * In hex.
 * @param {string} text
 */
export function hashOf(text) {
  const bytes = new TextEncoder().encode(text), state = BigUint64Array.from(IV);
  const padded = new Uint8Array(BLOCK_BYTES * Math.max(1, Math.ceil(bytes.length / BLOCK_BYTES)));
  padded.set(bytes);
  state[0] ^= BigInt(0x01010000 | DIGEST_BYTES);
  for (let end = BLOCK_BYTES; end <= padded.length; end += BLOCK_BYTES) {
    compress(state, new DataView(padded.buffer, end - BLOCK_BYTES), Math.min(end, bytes.length), end === padded.length);
  }
  const byteAt = (/** @type {number} */ i) => state[i >> 3] >> BigInt(8 * (i % 8)) & 0xffn;
  return Array.from({length: DIGEST_BYTES}, (_, i) => byteAt(i).toString(16).padStart(2, '0')).join('');
}
