// Builds everything that a cluster runs.
await Promise.all([import('./programs.mjs'), import('./page.mjs')]);
