import type { InitializeHook, LoadHook, ResolveHook } from 'node:module';
import { applyEdits, type Edit } from './bugs.js';
import { controllerBugs } from './controller-bugs.js';
import { historyBugs } from './history-bugs.js';
import { storeBugs } from './store-bugs.js';

/*
 * Hooks for Node.js' module loader. A module whose URL ends with `?planted=BUG` is loaded with the deliberate
 * bug of that name (bugs.ts), and so are the modules of the same service that it imports. So the same
 * process can use a service with and without a bug.
 */
const bugs: Readonly<Record<string, { readonly edits: readonly Edit[] }>> = {
  ...storeBugs,
  ...controllerBugs,
  ...historyBugs,
};
const serviceRootPattern = /^.*\/dist\/src\//;

/** If set, the URL of the module to load in place of the process's entry point. */
let entryPointUrl: string | undefined;

export const initialize: InitializeHook<{ readonly program?: string } | undefined> = (data) => {
  entryPointUrl = data?.program;
};

export const resolve: ResolveHook = async (specifier, context, nextResolve) => {
  const { parentURL } = context;
  if (parentURL === undefined && entryPointUrl !== undefined)
    return { url: entryPointUrl, shortCircuit: true };
  const resolution = await nextResolve(specifier, context);
  const bug = parentURL === undefined ? null : new URL(parentURL).searchParams.get('planted');
  const isSameService =
    serviceRootPattern.exec(resolution.url)?.[0] === serviceRootPattern.exec(parentURL ?? '')?.[0];
  if (bug === null || !isSameService || resolution.url.includes('?')) return resolution;
  return { ...resolution, url: `${resolution.url}?planted=${bug}` };
};

export const load: LoadHook = async (url, context, nextLoad) => {
  const loadResult = await nextLoad(url, context);
  const bug = url.startsWith('file:') ? new URL(url).searchParams.get('planted') : null;
  if (bug === null) return loadResult;
  const file = new URL(url).pathname.replace(serviceRootPattern, '');
  const edits = (bugs[bug]?.edits ?? []).filter((edit) => edit.file === file);
  return edits.length === 0
    ? loadResult
    : { ...loadResult, source: applyEdits(String(loadResult.source), edits) };
};
