// Builds everything that a cluster runs: the programs (programs.mjs) and the dashboard (page.mjs).
await Promise.all([import('./programs.mjs'), import('./page.mjs')]);
