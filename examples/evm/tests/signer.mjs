// Signs each line of stdin, {"key", ...fields of viem}, and prints the transaction.
import readline from 'node:readline';
import {signTransaction} from 'viem/accounts';

for await (const line of readline.createInterface({input: process.stdin})) {
  const {key, value, gas, ...fields} = JSON.parse(line);
  const transaction = {...fields, value: BigInt(value), gas: BigInt(gas), chainId: 1337, maxFeePerGas: 2_000_000_000n};
  console.log(await signTransaction({privateKey: key, transaction}));
}
