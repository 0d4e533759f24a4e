/**
 * Masks the output that is ignored when the built-in kubectl is compared with the stock kubectl.
 * kubectl/README.md lists the user-visible differences.
 */

type Mask = readonly [pattern: RegExp, replacement: string];

/** Values that differ between any two runs. */
const randomValueMasks: readonly Mask[] = [
  [/[\da-f]{8}-[\da-f-]{27}/g, 'UID'],
  [/\d{4}-\d\d-\d\dT[\d:.]+Z|\w{3}, \d\d \w{3} \d{4} [\d:]+ \+0000/g, 'TIME'],
  [/(resource ?Version"?: *"?)\d+/gi, '$1N'],
  [/\b\d+y(\d+d)?/g, 'AGE'],
  [/kube-api-access-\w+/g, 'TOKEN'],
  // kubectl adds random letters when it sanitizes a container name, here that of the image `c_d`.
  [/\bc-d-\w{5}/g, 'c-d'],
  [/(debugger-(web-)?)\w{5}/g, '$1X'],
  [/eyJ[\w-]+\.[\w-]+\.[\w-]+/g, 'TOKEN'],
  [/(?:\/\S+\/)?(LIVE|MERGED)(?:-\d+)?(\/\S+)(\t.*)?/g, '$1$2'],
  [/(nodePort"?: )\d+/g, '$1N'],
  [/\b(10|127)\.\d+\.\d+\.\d+ */g, 'IP '],
  [/(?<= {2})(AGE|(\d+[smh])+)( +|$)/gm, 'AGE '],
];

/**
 * These masks remove trailing spaces, and the help, version and debug texts that are specific to each
 * program.
 */
const wordingMasks: readonly Mask[] = [
  [/^[EWI]\d{4} .*\n/gm, ''],
  [/(allowed formats are|Please review the fields above|invalid argument .*? for)[\s\S]*/, '$1'],
  [/\. Printing more information for debugging[\s\S]*/, ''],
  [/^(Client Version|Kustomize Version|You can run `kubectl replace|\nTo further debug).*\n/gm, ''],
  [/^(client|kustomize)Version:.*\n( .*\n)*/gm, ''],
  [/(cannot delete ){2}/g, '$1'],
  [/ +$/gm, ''],
];

/** Commands in which the built-in kubectl deliberately does not copy a bug of kubectl. */
export const knownDifferences: readonly RegExp[] = [
  // kubectl looks for the labels on the table instead of its rows, and so prints nothing.
  /^get (?!.*--output)(?=.*--selector).*--(filename|kustomize)/,
  // For several named objects, kubectl looks for the path in their tables, and fails.
  /^get (?!.*--output)(?=.*--(filename|kustomize)).*--sort-by/,
  // kubectl retries with autoscaling/v1, and reports the retry's error instead of the original error.
  /^autoscale .*--as=/,
  // kubectl prints several objects without `---` between them, which is not valid YAML.
  /^(taint --all|patch --filename=two.yaml) --output=yaml/,
  // kubectl really writes the annotation, although this is a dry run.
  /^scale --record --dry-run=server/,
  // kubectl drops the error of a path that no row has, and prints "No resources found".
  /^get widgets --sort-by=.spec.odd$/,
];

const applyMasks = (masks: readonly Mask[], text: string) =>
  masks.reduce((rest, [pattern, replacement]) => rest.replace(pattern, replacement), text);

export const maskObjects = (text: string): string => applyMasks(randomValueMasks, text);

export function maskOutput(commandLine: string, output: string): string {
  const text = applyMasks(
    [...randomValueMasks, ...wordingMasks],
    commandLine.startsWith('top') ? output.replace(/\b\d+(m|Mi|%) */g, 'N ') : output,
  );
  // Sort the output, because kubectl prints containers, pods and keys in Go's random map order.
  if (/^(logs|drain|top)/.test(commandLine))
    return text
      .split(/\n|[,;] |: \[?|[[\]]/)
      .sort()
      .join('\n');
  // The JSONPath steps `..` and `.*` visit Go maps in random order, so sort the words of each output line.
  return /\.[.*]/.test(commandLine)
    ? text.replace(/.+/g, (words) => words.split(' ').filter(Boolean).sort().join(' '))
    : text;
}
