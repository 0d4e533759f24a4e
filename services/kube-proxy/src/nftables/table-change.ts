import type { NftTable } from './table.js';

/**
 * The maximum number of set elements per command. Longer lists are split, because nft reads a line into
 * memory.
 */
const elementsPerCommandMax = 1_000;
const emptyTable: NftTable = { sets: new Map(), chains: new Map(), hooks: new Map() };

export interface TableChange {
  /** Input of `nft -f` that changes the rules in one transaction. Empty if nothing changes. */
  readonly apply: string;
  /**
   * Removes chains and sets that are no longer used. Kernels before 6.2 need it to run after `apply`, because
   * they cannot delete a chain in the same transaction as the last reference to it.
   */
  readonly cleanUp: string;
}

/**
 * Returns the commands that change a table. If `oldTable` is undefined, the whole table is replaced. Pure.
 */
export function diffTables(table: string, oldTable: NftTable | undefined, newTable: NftTable): TableChange {
  const baseTable = oldTable ?? emptyTable;
  const commands: string[] =
    oldTable === undefined ? [`add table ${table}`, `delete table ${table}`, `add table ${table}`] : [];
  for (const [name, { type, isTypeof, more = '' }] of newTable.sets) {
    if (baseTable.sets.has(name)) continue;
    const kind = type.includes(':') ? 'map' : 'set';
    const declaration = `${isTypeof ? 'typeof' : 'type'} ${type}`;
    commands.push(`add ${kind} ${table} ${name} { ${declaration};${more === '' ? '' : ` ${more}`} }`);
  }
  const addedChains = [...newTable.chains].filter(([name]) => !baseTable.chains.has(name));
  for (const [name] of addedChains) {
    const hook = newTable.hooks.get(name);
    commands.push(`add chain ${table} ${name}${hook === undefined ? '' : ` { ${hook} }`}`);
  }
  for (const [name, rules] of addedChains)
    commands.push(...rules.map((rule) => `add rule ${table} ${name} ${rule}`));
  for (const [name, { elements }] of newTable.sets) {
    const oldElements = baseTable.sets.get(name)?.elements ?? new Map<string, string>();
    const toDelete = [...oldElements]
      .filter(([key, value]) => elements.get(key) !== value)
      .map(([key]) => key);
    const toAdd = [...elements]
      .filter(([key, value]) => oldElements.get(key) !== value)
      .map(([key, value]) => (value === '' ? key : `${key} : ${value}`));
    commands.push(...elementCommands(`delete element ${table} ${name}`, toDelete));
    commands.push(...elementCommands(`add element ${table} ${name}`, toAdd));
  }
  const unusedChains = [...baseTable.chains.keys()].filter((name) => !newTable.chains.has(name));
  const unusedSets = [...baseTable.sets.keys()].filter((name) => !newTable.sets.has(name));
  // Chains may refer to each other. Flushing them first removes those references, so that `cleanUp` can
  // delete them in any order.
  commands.push(...unusedChains.map((name) => `flush chain ${table} ${name}`));
  const cleanUp = [
    ...unusedChains.map((name) => `delete chain ${table} ${name}`),
    ...unusedSets.map((name) => `delete set ${table} ${name}`),
  ];
  return { apply: commands.join('\n'), cleanUp: cleanUp.join('\n') };
}

/** A chain, set or map that is in the kernel. */
export interface NftObject {
  readonly kind: string;
  readonly name: string;
}

/** Returns the objects of one table in the output of `nft list chains`, `list sets` and `list maps`. Pure. */
export function parseObjects(table: string, listing: string): NftObject[] {
  return listing
    .split(/^table /m)
    .filter((block) => block.startsWith(`${table} {`))
    .flatMap((block) => [...block.matchAll(/^\t(chain|set|map) (\S+) \{/gm)])
    .map(([, kind = '', name = '']) => ({ kind, name }));
}

/**
 * Returns the commands that rewrite a table of which only the names of its objects are known. Unlike a
 * replacement, this keeps the elements of the sets with `keepsElements`. Pure.
 */
export function rewriteTable(table: string, existing: readonly NftObject[], newTable: NftTable): TableChange {
  const chains = existing.filter(({ kind }) => kind === 'chain');
  const sets = existing.filter(({ kind }) => kind !== 'chain');
  const flushes = sets
    .filter(({ name }) => newTable.sets.get(name)?.keepsElements !== true)
    .map(({ kind, name }) => `flush ${kind} ${table} ${name}`);
  const unusedObjects = [
    ...chains.filter(({ name }) => !newTable.chains.has(name)),
    ...sets.filter(({ name }) => !newTable.sets.has(name)),
  ];
  // Adding a chain or set that exists does not change it.
  const additions = diffTables(table, emptyTable, newTable).apply;
  return {
    apply: [`flush table ${table}`, ...flushes, additions].join('\n'),
    cleanUp: unusedObjects.map(({ kind, name }) => `delete ${kind} ${table} ${name}`).join('\n'),
  };
}

function elementCommands(command: string, elements: readonly string[]): string[] {
  const commands: string[] = [];
  for (let offset = 0; offset < elements.length; offset += elementsPerCommandMax)
    commands.push(`${command} { ${elements.slice(offset, offset + elementsPerCommandMax).join(', ')} }`);
  return commands;
}
