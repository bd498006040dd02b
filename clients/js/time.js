// Waits of any length. A timer of more than 2^31 ms, or of Infinity, would fire at once.

const TIMER_MS_MAX = 2 ** 31 - 1;

/** Returns the function that cancels it.
 * @param {() => void} run @param {number} ms */
export function schedule(run, ms) {
  /** @type {ReturnType<typeof setTimeout>} */
  let timer;
  const start = (/** @type {number} */ leftMs) => {
    timer = leftMs > TIMER_MS_MAX ? setTimeout(() => start(leftMs - TIMER_MS_MAX), TIMER_MS_MAX) : setTimeout(run, leftMs);
  };
  start(ms);
  return () => clearTimeout(timer);
}

/** The signal ends it early.
 * @param {number} ms @param {AbortSignal} [signal] @returns {Promise<void>} */
export function pause(ms, signal) {
  return new Promise((resolve) => {
    const end = () => {
      cancel();
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const cancel = schedule(end, signal?.aborted ? 0 : ms);
    signal?.addEventListener("abort", end);
  });
}
