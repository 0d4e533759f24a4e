// A client that sends one request at a time. With WRITES, it writes to store.mjs and reads the values back.
// The failover test reads each request's result from the log lines that begin with "kubelab".
import { Agent } from 'node:http';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { request } from './request.mjs';

const { HOST = 'web', TIMEOUT_MS = 2000, CONNECT, WRITES, KUBELAB_RUN } = process.env;

/** Returns an agent that never reconnects after its first working connection, to imitate a flawed client. */
function singleConnection() {
  const agent = new Agent({ keepAlive: true });
  let hasConnected = false;
  agent.createConnection = (options, done) => {
    if (hasConnected) return void done(new Error('the connection is closed'));
    return connect(options).once('data', () => {
      hasConnected = true;
    });
  };
  return agent;
}

const options = { agent: CONNECT === 'once' && singleConnection(), method: WRITES ? 'PUT' : 'GET' };
let isStopping = false;
process.on('SIGTERM', () => {
  if (!WRITES) process.exit(0);
  isStopping = true;
});
for (let count = 1; !isStopping; count += 1) {
  const value = `${KUBELAB_RUN}-${count}`;
  try {
    await request(`http://${HOST}/${WRITES ? `values/${value}` : ''}`, Number(TIMEOUT_MS), options);
    console.log(WRITES ? `kubelab ok write=${value}` : 'kubelab ok');
  } catch (error) {
    console.log(`kubelab ${WRITES ? `unknown write=${value}` : 'fail'} ${error.message}`);
  }
  await sleep(100);
}
const values = (await request(`http://${HOST}/values`, 10_000)).split(' ');
console.log(`kubelab read ${values.filter((value) => value.startsWith(`${KUBELAB_RUN}-`)).join(' ')}`);
