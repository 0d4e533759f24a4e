#!/usr/bin/env node
// The `kubelab` command. This wrapper is checked in, because npm links commands at install time, before dist/
// has been built.
import { existsSync } from 'node:fs';

const main = new URL('../../dist/kubelab.mjs', import.meta.url);
if (existsSync(main)) await import(main.href);
else {
  process.stderr.write("kubelab is not compiled yet: 'npm start' does it, and 'npm run build'\n");
  process.exitCode = 1;
}
