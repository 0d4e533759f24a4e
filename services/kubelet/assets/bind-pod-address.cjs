// Preloaded into a pod's Node.js programs (NODE_OPTIONS=--require) to imitate a pod network. Servers that
// listen on a wildcard address are bound to the pod IP instead, and connections to pods and Services use the
// pod IP as their source. Also enables cluster DNS lookups.
'use strict';
const net = require('node:net');
if (process.env.KUBELAB_DNS) require('./cluster-names.cjs');
const address = process.env.POD_IP;
/** The wildcard hosts. Node.js treats null like a missing host. */
const everywhere = new Set(['0.0.0.0', '::', '', undefined, null]);
const listen = net.Server.prototype.listen;

net.Server.prototype.listen = function listenOnPodAddress(...args) {
  const [first, second] = args;
  if (!address) return listen.apply(this, args);
  if (typeof first === 'object' && first !== null && 'port' in first && everywhere.has(first.host)) {
    return listen.call(this, { ...first, host: address }, ...args.slice(1));
  }
  if (typeof first === 'number' || (typeof first === 'string' && /^\d+$/.test(first))) {
    if (typeof second === 'string')
      return listen.call(this, first, everywhere.has(second) ? address : second, ...args.slice(2));
    return listen.call(this, first, address, ...args.slice(1).filter((argument) => argument !== undefined));
  }
  return listen.apply(this, args);
};

const networkOf = (text) => text.split('.', 2).join('.');
/** The first two octets of the pod network and of the Service network. */
const clusterNetworks = [address, process.env.KUBERNETES_SERVICE_HOST].filter(Boolean).map(networkOf);
const { connect } = net.Socket.prototype;
/**
 * After many connections have closed, Linux is slow to find a free port on a specific address. So only this
 * many connections per minute are bound to the pod IP. Further connections use the machine's address.
 */
const connectionsPerMinuteMax = 2_000;
let connections = 0;
let minute = 0;

function bindToPodAddress(target, _port, family) {
  if (family !== 4 || !clusterNetworks.includes(networkOf(target))) return;
  const thisMinute = Math.floor(Date.now() / 60_000);
  connections = thisMinute === minute ? connections + 1 : 1;
  minute = thisMinute;
  // If the program has already bound the socket, this bind() fails harmlessly.
  if (connections <= connectionsPerMinuteMax) this._handle?.bind?.(address, 0);
}

net.Socket.prototype.connect = function connectFromPodAddress(...args) {
  if (address) this.off('connectionAttempt', bindToPodAddress).on('connectionAttempt', bindToPodAddress);
  return connect.apply(this, args);
};
