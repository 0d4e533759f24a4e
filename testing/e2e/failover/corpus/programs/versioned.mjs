// A sample HTTP server with two versions, which read different columns. Its database is store.mjs, whose
// values stand for applied migrations (`add-COLUMN`, `drop-COLUMN`) and saved sessions (`session-FORMAT`).
// Each version can read the session formats up to its own number.
import { request, retry } from './request.mjs';
import { serve } from './serve.mjs';

const { DATABASE_URL, VERSION, SESSION_FORMAT = 1, KNOWN_MIGRATIONS } = process.env;
const column = VERSION === '1' ? 'name' : 'title';

async function query() {
  const values = (await request(`${DATABASE_URL}/values`, 10_000)).split(' ');
  if (!values.includes(`add-${column}`) || values.includes(`drop-${column}`))
    throw new Error(`column "${column}" does not exist`);
  return values;
}

const valuesAtStartup = await retry(query);
const sessions = valuesAtStartup.filter((value) => value.startsWith('session-'));
const migrations = valuesAtStartup.filter((value) => !sessions.includes(value));
if (KNOWN_MIGRATIONS && migrations.length > Number(KNOWN_MIGRATIONS))
  throw new Error(`the database has the unknown migration ${migrations.at(-1)}`);
await request(`${DATABASE_URL}/values/session-${SESSION_FORMAT}`, 10_000, { method: 'PUT' });

serve(async ({ url }) => {
  if (url === '/ready') return 'ok';
  if (sessions.some((session) => session > `session-${VERSION}`)) throw new Error('unknown session format');
  await query();
  return `hello from version ${VERSION}`;
});
