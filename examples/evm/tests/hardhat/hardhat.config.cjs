require('@nomicfoundation/hardhat-ignition-ethers');
const {TASK_COMPILE_SOLIDITY_GET_SOLC_BUILD} = require('hardhat/builtin-tasks/task-names');
const {subtask} = require('hardhat/config');

// npm's build of the compiler, in place of a download.
const {version} = require('solc/package.json');
subtask(TASK_COMPILE_SOLIDITY_GET_SOLC_BUILD, async () => (
  {compilerPath: require.resolve('solc/soljson.js'), isSolcJs: true, version, longVersion: version}));

module.exports = {
  solidity: {version, settings: {evmVersion: 'osaka'}},
  networks: {dsn: {url: process.env.ETH_RPC_URL, accounts: process.env.KEYS.split(' ')}},
};
