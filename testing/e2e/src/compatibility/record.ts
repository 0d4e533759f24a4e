// The cumulative record of all releases. See testing/e2e/fixtures/compatibility/README.md.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Facts, fixturesFolder } from './facts.js';

/** Declared facts come from the build, and observed facts come from a running cluster. */
export type FactsFile = 'declared.json' | 'observed.json';

/** For each subject: the facts that each version was the first to have. */
export type FactsRecord = Record<string, Facts>;

export const typesFolder: string = join(fixturesFolder, 'types');

const readJson = (file: string) => JSON.parse(readFileSync(join(fixturesFolder, file), 'utf8'));

export const readRecord = (file: FactsFile): FactsRecord => readJson(file);

/** Returns the commit of each recorded version. */
export const readReleases = (): Record<string, string> => readJson('releases.json');

export function writeFixture(file: FactsFile | 'releases.json', value: object): void {
  writeFileSync(join(fixturesFolder, file), `${JSON.stringify(value, null, 1)}\n`);
}

/** Returns a folder for each distinct set of the library's released type declarations. */
export function listTypeFolders(): string[] {
  return readdirSync(typesFolder).map((version) => join(typesFolder, version));
}

/** Returns the facts of all recorded releases. */
export function readRecordedFacts(file: FactsFile): Facts {
  const entries = Object.entries(readRecord(file));
  return Object.fromEntries(
    entries.map(([subject, byVersion]) => [subject, Object.values(byVersion).flat()]),
  );
}

/**
 * Adds the facts that no earlier version had. If the version is being recorded again, only the facts that
 * both runs have are kept, because the others depend on timing. The facts of other versions never change.
 */
export function addRelease(
  record: FactsRecord,
  facts: Facts,
  { version, isRepeated }: { readonly version: string; readonly isRepeated: boolean },
): { readonly record: FactsRecord; readonly droppedFacts: string[] } {
  const newRecord = { ...record };
  const droppedFacts: string[] = [];
  for (const [subject, currentFacts] of Object.entries(facts)) {
    const { [version]: earlierRun = [], ...otherVersions } = record[subject] ?? {};
    const knownFacts = Object.values(otherVersions).flat();
    const newFacts = [...new Set(currentFacts)].filter((fact) => !knownFacts.includes(fact));
    const stableFacts = newFacts.filter((fact) => !isRepeated || earlierRun.includes(fact));
    for (const fact of [...newFacts, ...earlierRun])
      if (!stableFacts.includes(fact)) droppedFacts.push(`${subject}: ${fact}`);
    newRecord[subject] =
      stableFacts.length === 0 ? otherVersions : { ...otherVersions, [version]: stableFacts };
  }
  return { record: newRecord, droppedFacts };
}
