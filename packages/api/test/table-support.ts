import t from 'tap';
import { findResourceByName } from '../src/index.js';
import { validationErrors } from './support.js';

/**
 * A validation test case: a fragment of an object, followed by the expected errors. A valid fragment has no
 * errors.
 */
export type Row = readonly [part: object, ...wrong: string[]];
/** A kind, its rows, and a function that creates a complete object from a row's fragment. */
export type Table = readonly [kind: string, rows: readonly Row[], body: (fragment: object) => object];

export const invalidIpMessage = 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)';

/** Rows may contain only the start of a message, because explanations of name formats are long. */
function matchesPrefixes(actualErrors: readonly string[], expectedPrefixes: readonly string[]): boolean {
  return (
    actualErrors.length === expectedPrefixes.length &&
    expectedPrefixes.every((text, at) => actualErrors[at]?.startsWith(text) === true)
  );
}

/**
 * Registers a validation test for each table. Also asserts that the tables have at least `rowsMin` rows in
 * total, so that rows are not lost unnoticed.
 */
export function testValidationTables(tables: readonly Table[], rowsMin: number): void {
  const rowCount = tables.reduce((sum, [, rows]) => sum + rows.length, 0);
  t.test(`at least ${rowsMin} rows`, async (t) => t.ok(rowCount >= rowsMin, String(rowCount)));
  for (const [kindName, rows, buildObject] of tables)
    t.test(`validation of ${kindName} matches Kubernetes`, async (t) => {
      const kind = findResourceByName(kindName);
      if (kind === undefined) throw new Error(`no kind ${kindName}`);
      for (const [fragment, ...expectedErrors] of rows) {
        const actualErrors = validationErrors(kind, buildObject(fragment));
        if (matchesPrefixes(actualErrors, expectedErrors)) t.pass(JSON.stringify(fragment));
        else t.strictSame(actualErrors, expectedErrors, JSON.stringify(fragment));
      }
    });
}
