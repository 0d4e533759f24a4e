// kustomize applies a kustomization's patches before its `namePrefix`, `nameSuffix` and `transformers`. A
// suggested patch must therefore name its target without the affixes that those add.

import { dirname, resolve } from 'node:path';
import { type KubeObject, parseDocuments } from '@kubelab/api';
import { KubectlError } from '@kubelab/kubectl';
import { parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import type { TestHost } from '../host.js';
import { listFolder } from './manifest-source.js';
import type { Manifest } from './origins.js';
import { ToolError } from './user-tools.js';

const affixTransformerKind = /^(Prefix|Suffix|PrefixSuffix)Transformer$/;

/** Sets `kustomizeName` in each rendered object that the kustomization in `file` has renamed. */
export async function withKustomizeNames(
  host: TestHost,
  manifests: Manifest[],
  file: string,
  render: (folder: string) => Promise<KubeObject[]>,
): Promise<Manifest[]> {
  const [{ namePrefix, nameSuffix, transformers } = {}] = await readSettings(host, file);
  const affixes: Record<string, unknown>[] = [{ prefix: namePrefix, suffix: nameSuffix }];
  // An entry is the YAML of a transformer, a file, or a kustomization that renders transformers.
  const readEntry = async (entry: string): Promise<Record<string, unknown>[]> => {
    if (/\bkind"?:/.test(entry)) return readSettings(host, file, entry);
    const { disk } = host.world;
    const path = resolve(dirname(file), entry);
    const isFolder = (await disk.exists(path)) && (await listFolder(disk, path)) !== undefined;
    return isFolder
      ? render(path).catch((error: unknown) => skipSettings(host, error))
      : readSettings(host, path);
  };
  for (const entry of Array.isArray(transformers) ? transformers.map(String) : []) {
    const settings = await readEntry(entry);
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
    return skipSettings(host, error);
  }
}

/** The settings only improve a hint, so a file that only kustomize can read must not stop the test. */
function skipSettings(host: TestHost, error: unknown): [] {
  if (!(error instanceof UserFileError || error instanceof ToolError || error instanceof KubectlError))
    throw error;
  host.terminal.progress(`warning: ${error.message}; suggested patches ignore its name prefix and suffix`);
  return [];
}
