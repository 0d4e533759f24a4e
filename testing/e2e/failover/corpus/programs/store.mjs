// A sample replicated store for failover tests, which holds an append-only set of values. It acknowledges a
// value once two members have it in memory, or once a single instance has it in DATA_FILE. A member that
// starts copies the values of its peers. Three variables add deliberate flaws: ONLY_COPY names the single
// member that stores all values, REPLICATION_DELAY_MS makes replication asynchronous, and SYNC=never leaves
// writes in the page cache.
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { request } from './request.mjs';
import { serve } from './serve.mjs';

const { MEMBERS = '', POD_NAME = '', DATA_FILE, ONLY_COPY, REPLICATION_DELAY_MS, SYNC } = process.env;
const words = (text) => text.split(' ').filter(Boolean);
const peers = words(MEMBERS).filter((member) => member.at(-1) !== POD_NAME.at(-1));
const values = new Set(DATA_FILE && existsSync(DATA_FILE) ? words(readFileSync(DATA_FILE, 'utf8')) : []);
const copyTo = (member, value) => request(`http://${member}/local/${value}`, 1500, { method: 'PUT' });
const readFrom = (member) => request(`http://${member}/local`, 5000).then(words);
const warn = (error) => console.error(`replication failed: ${error.message}`);

/** Needs an empty directory, as PostgreSQL and MySQL do. */
async function createDataFile() {
  const directory = dirname(DATA_FILE);
  mkdirSync(directory, { recursive: true });
  const entries = readdirSync(directory);
  if (entries.length > 0) throw new Error(`${directory} is not empty: it contains ${entries.join(', ')}`);
  appendFileSync(DATA_FILE, '');
  for (const path of [DATA_FILE, directory, dirname(directory)]) {
    const handle = await open(path);
    await handle.sync();
    await handle.close();
  }
}

function add(value) {
  if (DATA_FILE) appendFileSync(DATA_FILE, `${value} `, { flush: SYNC !== 'never' });
  values.add(value);
}

async function write(value) {
  if (peers.includes(ONLY_COPY)) return copyTo(ONLY_COPY, value);
  add(value);
  if (ONLY_COPY || peers.length === 0) return;
  const replicate = () => Promise.any(peers.map((peer) => copyTo(peer, value)));
  if (REPLICATION_DELAY_MS) sleep(Number(REPLICATION_DELAY_MS)).then(replicate).catch(warn);
  else await replicate();
}

async function readAll() {
  const copies = await Promise.all(peers.map(readFrom));
  return [...new Set([...values, ...copies.flat()])].join(' ');
}

const routes = {
  'GET ready': () => 'ok',
  'GET local': () => [...values].join(' '),
  'PUT local': add,
  'GET values': readAll,
  'PUT values': write,
};

if (DATA_FILE && !existsSync(DATA_FILE)) await createDataFile();
if (!ONLY_COPY)
  await Promise.all(peers.map((peer) => readFrom(peer).then((copy) => copy.forEach(add), warn)));
serve(({ method, url }) => {
  const [, route, value] = url.split('/');
  return routes[`${method} ${route}`](value);
});
