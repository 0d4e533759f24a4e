// Checks the structure of cli/src, which cli/README.md describes. The order of its folders is in rules.mjs.
import { basename } from 'node:path';
import { findCycles, importsOf } from './import-circles.mjs';

const forbiddenPatterns = [
  {
    folders: ['host', 'cluster', 'features', 'actions'],
    pattern: /(?<!import \{ InvalidArgumentError \}) from 'commander'/,
    advice: 'defines flags: move them to cli/src/commands',
  },
  {
    folders: ['host', 'cluster', 'features', 'flags', 'commands'],
    pattern: /\bterminal\.(print|write)\b|\b(print|write)\b.*\} = [\w.#]*terminal;/,
    advice: 'prints a result: return it, and print it in cli/src/actions',
  },
];

/** Yields `[path, line, message]`. `sources` maps paths to texts. */
export function* findCliViolations(sources) {
  for (const [path, text] of sources) {
    if (!path.startsWith('cli/src/')) continue;
    const folder = path.split('/')[2];
    const lineOf = (index) => text.slice(0, index).split('\n').length;
    for (const { folders, pattern, advice } of forbiddenPatterns)
      if (folders.includes(folder) && pattern.test(text)) yield [path, lineOf(text.search(pattern)), advice];
    for (const { 1: command, index } of text.matchAll(/\bprogram\s*\.command\('([\w-]+)/g))
      if (folder !== 'commands' || basename(path, '.ts') !== command)
        yield [path, lineOf(index), `defines a command that belongs in cli/src/commands/${command}.ts`];
  }
  for (const [firstFeature, ...otherFeatures] of findCycles(buildFeatureGraph(sources)))
    yield [
      firstFeature,
      1,
      `imports itself through ${otherFeatures.join(', ')}: move what they share to a folder below`,
    ];
}

function buildFeatureGraph(sources) {
  const featureOf = (path) => /^cli\/src\/features\/[\w-]+(?=\/)/.exec(path)?.[0];
  const imports = new Map();
  for (const [path, text] of sources) {
    const feature = featureOf(path);
    if (feature === undefined) continue;
    const importedFeatures = importsOf(path, text, sources).flatMap((target) => featureOf(target) ?? []);
    imports.set(feature, [...(imports.get(feature) ?? []), ...importedFeatures]);
  }
  return imports;
}
