// Hardhat's network helpers, as a project's tests use them. Times have only lower bounds, because the clock runs on.
const assert = require('node:assert/strict');
const {ethers, network} = require('hardhat');
const {loadFixture, mine, mineUpTo, takeSnapshot, time} = require('@nomicfoundation/hardhat-network-helpers');
const {abi, bytecode} = require('../out/Token.sol/Token.json');

const DAY = 86400;
const blockTime = async () => Number(await ethers.provider.call({data: '0x425f5260205ff3'}));
// A creation that reverts before that time.
const lockedUntil = (seconds) => ({data: `0x63${seconds.toString(16)}4210600b57005b5f5ffd`});

describe('the network helpers', function () {
  this.timeout(0);
  let runs = 0;

  async function deployed() {
    runs += 1;
    const [owner, friend] = await ethers.getSigners();
    const token = await new ethers.ContractFactory(abi, bytecode.object, owner).deploy();
    await token.transfer(friend, 1);
    await time.increase(DAY);
    return {owner, friend, token, height: await time.latestBlock(), nonce: await owner.getNonce()};
  }

  for (const round of [1, 2, 3]) {
    it(`give the fixture's state and time in round ${round}`, async () => {
      const {owner, friend, token, height, nonce} = await loadFixture(deployed);
      assert.deepEqual([runs, await time.latestBlock(), await owner.getNonce('pending')], [1, height, nonce]);
      assert.equal(await token.balanceOf(friend), 1n);
      const began = await time.latest(), lock = lockedUntil(began + 30 * DAY);
      await owner.estimateGas(lockedUntil(began));
      await assert.rejects(owner.estimateGas(lock), /revert/);
      if (round === 3) return;

      await token.transfer(friend, 2);
      assert.equal(await token.balanceOf(friend), 3n);
      const reached = await time.increase(30 * DAY);
      const late = reached - (await ethers.provider.getBlock(height + 1)).timestamp - 30 * DAY;
      console.log(`      time.increase was ${late} s late`);
      assert.ok(reached >= began + 30 * DAY && reached < began + 31 * DAY, `${began} became ${reached}`);
      assert.equal(await blockTime(), reached);
      assert.equal((await (await owner.sendTransaction(lock)).wait()).status, 1);
      // The next revert takes back more pre-blocks than a sequencer can be ahead of its certificates.
      await mine(20);
      assert.equal(await time.latestBlock(), height + 23);
    });
  }

  it('advance without a block, and mine', async () => {
    const {owner, height} = await loadFixture(deployed), began = await time.latest();
    await network.provider.send('evm_increaseTime', [3600]);
    assert.equal(await time.latestBlock(), height);
    await owner.estimateGas(lockedUntil(began + 3600));
    await network.provider.send('evm_mine');
    assert.ok(await time.latest() >= began + 3600);
    await mine(2, {interval: DAY});
    assert.ok(await time.latest() >= began + 3600 + DAY);
    await mineUpTo(height + 5);
    assert.equal(await time.latestBlock(), height + 5);
    await assert.rejects(time.increaseTo(began), /lower than the previous block's/);
    await assert.rejects(time.increase(4000 * DAY), /at most 3650 days/);
  });

  it('end the later snapshots with a revert', async () => {
    const earlier = await takeSnapshot(), later = await takeSnapshot();
    await earlier.restore();
    await assert.rejects(later.restore(), /invalid snapshot/);
  });
});
