// Replaces @walletconnect/sign-client in the test. octez.connect starts it with every dialog, and no option keeps it from asking
// its own hosts. The dialog then offers only octez.connect's own transports.

export default { init: () => Promise.reject(new Error("WalletConnect is off in this test")) };
