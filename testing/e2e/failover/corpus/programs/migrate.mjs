// The migration Job of versioned.mjs. It applies MIGRATIONS in order, and can be repeated.
import { request, retry } from './request.mjs';

const { DATABASE_URL, MIGRATIONS } = process.env;
for (const migration of MIGRATIONS.split(' ')) {
  await retry(() => request(`${DATABASE_URL}/values/${migration}`, 1500, { method: 'PUT' }), 60_000);
  console.log(`applied ${migration}`);
}
