// @ts-check
// Disables tap's async hooks. Preloaded into each test process, except with --isolate. tap tracks every
// promise, timer and socket to attribute uncaught errors to subtests, which costs a tenth of a file's CPU
// time. Without the hooks, an uncaught error aborts the test file and prints its stack.
const asyncHooks = require('node:async_hooks');

const { createHook } = asyncHooks;
/** @type {import('node:async_hooks').AsyncHook} */
const noopHook = { enable: () => noopHook, disable: () => noopHook };
// Node.js' own test runner needs its hooks.
asyncHooks.createHook = (callbacks) =>
  new Error().stack?.includes('async-hook-domain') ? noopHook : createHook(callbacks);
require('node:module').syncBuiltinESMExports();
