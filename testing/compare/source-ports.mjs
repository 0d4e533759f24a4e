// Gives each connection of the failover probe a new source port. A connection attempt to a dead pod leaves a
// conntrack entry for two minutes, and a later connection from the same port would follow that entry.
import { Agent } from 'node:http';
import { connect } from 'node:net';

let connectionCount = 0;
Agent.prototype.createConnection = (options) => {
  connectionCount += 1;
  return connect({ ...options, localPort: 10_000 + (connectionCount % 20_000) });
};
