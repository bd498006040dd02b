// Runs before the page's scripts. `skip(seconds)` lets that much time pass for the page at once, and fires its timers on the way.

{
  const STEP_MS = 2000;
  const [set, clear] = [setTimeout, clearTimeout];
  const [wall, steady] = [Date.now, performance.now.bind(performance)];
  const timers = new Map();
  let aheadMs = 0;

  Date.now = () => wall() + aheadMs;
  performance.now = () => steady() + aheadMs;
  globalThis.clearTimeout = (id) => {
    timers.delete(id);
    clear(id);
  };
  globalThis.setTimeout = (run, ms = 0, ...values) => {
    const fire = () => {
      clearTimeout(id);
      run(...values);
    };
    const id = set(fire, ms);
    timers.set(id, { due: performance.now() + ms, fire });
    return id;
  };
  globalThis.skip = async (seconds) => {
    for (let leftMs = 1000 * seconds; leftMs > 0; leftMs -= STEP_MS) {
      aheadMs += Math.min(leftMs, STEP_MS);
      for (const [id, { due, fire }] of [...timers]) if (timers.has(id) && due <= performance.now()) fire();
      await new Promise((done) => set(done, 10));
    }
  };
}
