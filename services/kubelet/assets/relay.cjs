// Runs in a pod's network namespace (runtime/namespace/network/port-forward.ts) and copies data between its stdin and stdout
// and localhost:PORT. Each direction ends independently. Writes a `+` before all data once it is connected. Exits with
// 1 if the connection fails or breaks.
'use strict';
const { createWriteStream } = require('node:fs');
const { connect } = require('node:net');

// Use a separate stream, because pipe() never closes process.stdout, so the kubelet would not learn that the
// connection has closed.
const output = createWriteStream('', { fd: 1 });
const socket = connect({
  host: '127.0.0.1',
  port: Number(process.argv[2]),
  allowHalfOpen: true,
  noDelay: true,
});
socket.once('error', () => process.exit(1));
output.once('error', () => process.exit(1));
socket.once('connect', () => {
  output.write('+');
  process.stdin.pipe(socket);
  socket.pipe(output);
});
socket.once('close', () => process.stdin.destroy());
