import type { Volume, VolumeProjection } from '../generated/types.js';

/** At most this many files of a volume are checked, because the check takes quadratic time. */
const filesMax = 200;

interface VolumeFile {
  readonly path: string;
  /** For a projected volume, describes where the file comes from, such as `ConfigMap "settings"`. */
  readonly source?: string;
}

/**
 * Returns API warnings for files in a pod volume whose paths overlap: the paths are equal, or one path is a
 * parent directory of the other.
 */
export function overlapWarnings({ name, configMap, secret, downwardAPI, projected }: Volume): string[] {
  const warningsFor = (source: string, files: readonly VolumeFile[] = []) =>
    describeOverlaps(files.slice(0, filesMax)).map(
      (text) => `volume "${name}" (${source}): overlapping paths: ${text}`,
    );
  if (configMap) return warningsFor(`ConfigMap "${configMap.name}"`, configMap.items);
  if (secret) return warningsFor(`Secret "${secret.secretName}"`, secret.items);
  if (downwardAPI) return warningsFor('DownwardAPI', downwardAPI.items);
  const sources = projected?.sources ?? [];
  const files: VolumeFile[] = [];
  for (const source of sources) for (const file of filesOf(source)) files.push(file);
  const messages = warningsFor('Projected', files);
  const hasEmptySource = sources.some((source) => Object.keys(source).length === 0);
  return hasEmptySource ? [`volume "${name}" (Projected) has no sources provided`, ...messages] : messages;
}

function filesOf({ configMap, secret, downwardAPI, serviceAccountToken }: VolumeProjection): VolumeFile[] {
  const withSource = (source: string, files: readonly VolumeFile[] = []) =>
    files.map(({ path }) => ({ path, source }));
  if (configMap) return withSource(`ConfigMap "${configMap.name}"`, configMap.items);
  if (secret) return withSource(`Secret "${secret.name}"`, secret.items);
  return serviceAccountToken
    ? withSource('ServiceAccountToken', [serviceAccountToken])
    : withSource('DownwardAPI', downwardAPI?.items);
}

function describeOverlaps(files: readonly VolumeFile[]): string[] {
  const describe = ({ path, source }: VolumeFile) =>
    source === undefined ? `"${path}"` : `"${path}" (${source})`;
  const isSameOrParentPath = ({ path }: VolumeFile, innerFile: VolumeFile) =>
    innerFile.path.startsWith(path) && (innerFile.path[path.length] ?? '/') === '/';
  const messages: string[] = [];
  for (const [at, file] of files.entries())
    for (const earlierFile of files.slice(0, at))
      if (
        messages.length < filesMax &&
        (isSameOrParentPath(file, earlierFile) || isSameOrParentPath(earlierFile, file))
      )
        messages.push(`${describe(file)} with ${describe(earlierFile)}`);
  return messages;
}
