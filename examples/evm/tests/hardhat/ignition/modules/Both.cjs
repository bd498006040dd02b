const {buildModule} = require('@nomicfoundation/hardhat-ignition/modules');

module.exports = buildModule('Both', (m) => {
  const token = m.contract('Token');
  const nft = m.contract('Collectible');
  m.call(token, 'transfer', [m.getAccount(1), 5]);
  m.call(nft, 'mint', [m.getAccount(1), 7]);
  return {token, nft};
});
