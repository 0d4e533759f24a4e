// kustomize applies a kustomization's patches before its `namePrefix`, `nameSuffix` and `transformers`. A
// suggested patch must therefore name its target without the affixes that those add.

import { dirname, resolve } from 'node:path';
import { parseDocuments } from '@kubelab/api';
import { parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import type { TestHost } from '../host.js';
import type { Manifest } from './origins.js';

const affixTransformerKind = /^(Prefix|Suffix|PrefixSuffix)Transformer$/;

/** Sets `kustomizeName` in each rendered object that the kustomization in `file` has renamed. */
export async function withKustomizeNames(
  host: TestHost,
  manifests: Manifest[],
  file: string,
): Promise<Manifest[]> {
  const [{ namePrefix, nameSuffix, transformers } = {}] = await readSettings(host, file);
  const affixes: Record<string, unknown>[] = [{ prefix: namePrefix, suffix: nameSuffix }];
  for (const entry of Array.isArray(transformers) ? transformers.map(String) : []) {
    // An entry is either a path or the YAML of a transformer.
    const settings = await (/\bkind"?:/.test(entry)
      ? readSettings(host, file, entry)
      : readSettings(host, resolve(dirname(file), entry)));
    affixes.push(...settings.filter(({ kind }) => affixTransformerKind.test(String(kind))));
  }
  return manifests.map((manifest) => {
    const { name } = manifest.object.metadata;
    const kustomizeName = affixes.reduceRight(withoutAffixes, name);
    return kustomizeName === name ? manifest : { ...manifest, kustomizeName };
  });
}

/** A transformer may skip some kinds, so a name that lacks the affixes stays as it is. */
function withoutAffixes(name: string, affixes: Record<string, unknown>): string {
  const prefix = String(affixes.prefix ?? '');
  const suffix = String(affixes.suffix ?? '');
  return name.startsWith(prefix) && name.endsWith(suffix)
    ? name.slice(prefix.length, name.length - suffix.length)
    : name;
}

/** The settings only improve a hint, so a file that only kustomize can read must not stop the test. */
async function readSettings(
  host: TestHost,
  file: string,
  inlineText?: string,
): Promise<Record<string, unknown>[]> {
  try {
    const bytes =
      inlineText === undefined
        ? await readUserBytes(host.world.disk, file)
        : new TextEncoder().encode(inlineText);
    return parseUserFile(file, bytes, parseDocuments)
      .filter((document) => document !== null)
      .map(propertiesOf);
  } catch (error) {
    if (!(error instanceof UserFileError)) throw error;
    host.terminal.progress(`warning: ${error.message}; suggested patches ignore its name prefix and suffix`);
    return [];
  }
}
