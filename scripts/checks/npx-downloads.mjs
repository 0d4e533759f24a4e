// Finds commands in docs and scripts that could download a package named kubelab. kubelab is not on the npm
// registry. Without `--no`, npx would run the package of whoever registers the name.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listTextFiles } from './text-files.mjs';

/** Pairs of a forbidden command pattern and the message that reports it. */
const rules = [
  [
    /\b(npx|npm\s+(exec|x|install|i))\s+((?!--no\s)-[\w=-]+\s+)*kubelab(?![\w/-])/g,
    'lets npm download the name kubelab: write `kubelab` or `npx --no kubelab`',
  ],
  [/\bnpx --no kubelab +-/g, 'passes its first flag to npx: write `npx --no -- kubelab`'],
];

/** Returns `[path, line, message]` for the files below `root`. */
export function findNpxViolations(root) {
  return listTextFiles(root).flatMap((path) => {
    const text = readFileSync(join(root, path), 'utf8');
    return rules.flatMap(([pattern, message]) =>
      [...text.matchAll(pattern)].map(({ index }) => [
        path,
        text.slice(0, index).split('\n').length,
        message,
      ]),
    );
  });
}
