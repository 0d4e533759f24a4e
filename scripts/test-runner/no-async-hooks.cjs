// @ts-check
// Loaded before each test, except with --isolate.
// tap follows every promise, timer and socket, to tell which subtest an uncaught
// error belongs to, and that costs a tenth of a file's CPU time. Without it, an uncaught error
// ends the file and shows its stack.
const asyncHooks = require('node:async_hooks');

const { createHook } = asyncHooks;
/** @type {import('node:async_hooks').AsyncHook} */
const none = { enable: () => none, disable: () => none };
// Node.js' own test runner needs its hooks.
asyncHooks.createHook = (callbacks) =>
  new Error().stack?.includes('async-hook-domain') ? none : createHook(callbacks);
require('node:module').syncBuiltinESMExports();
