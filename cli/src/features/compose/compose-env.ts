/**
 * Topology files are Compose override files that `kubelab add` and `remove` generate. This module defines
 * their paths, and adds them to COMPOSE_FILE in .env.
 */

export const topologyFolder = '.compose';
/**
 * The valid values of KUBELAB_PORT_PREFIX, a digit that is prepended to published ports. With a higher digit,
 * ports would exceed 65535.
 */
export const portPrefixes = ['', '1', '2', '3', '4', '5'];
export const topologyFileOf = (prefix: string): string => `${topologyFolder}/shape${prefix}.yml`;

const topologyFileExpression = topologyFileOf(`\${KUBELAB_PORT_PREFIX:-}`);
const isTopologyFile = (path: string) => /(^|[/\\])\.compose[/\\]shape[^/\\]*\.yml$/.test(path);

/** Without COMPOSE_FILE, Compose takes the first of each list that exists. */
const defaultFiles = [
  ['compose.yaml', 'compose.yml', 'docker-compose.yml'],
  [
    'compose.override.yml',
    'compose.override.yaml',
    'docker-compose.override.yml',
    'docker-compose.override.yaml',
  ],
];

/**
 * Puts the topology file after the first file of a COMPOSE_FILE, so that the user's overrides apply to it.
 */
export function withTopologyFile(files: string, separator: string, path: string): string {
  const paths = files.replace(topologyFileExpression, topologyFileOf('')).split(separator);
  return paths
    .filter((file) => !isTopologyFile(file))
    .toSpliced(1, 0, path)
    .join(separator);
}

/**
 * Finds the last assignment of a variable in the text of a .env file, and returns its value and line index.
 */
export function findEnvSetting(text: string, name: string): { value: string; line: number } | undefined {
  const pattern = new RegExp(
    `^\\s*(?:export\\s+)?${name}\\s*=\\s*(?:"([^"]*)"|'([^']*)'|(.*?)(?:\\s+#.*)?\\s*$)`,
  );
  const lines = text.split(/\r?\n/);
  const line = lines.findLastIndex((candidate) => pattern.test(candidate));
  const [, doubleQuoted, singleQuoted, unquoted] = pattern.exec(lines[line] ?? '') ?? [];
  return line === -1 ? undefined : { value: doubleQuoted ?? singleQuoted ?? unquoted ?? '', line };
}

/**
 * Returns the text to append to .env, which is empty if Compose reads the topology file already. The last
 * assignment of a variable wins, so existing lines need no editing. `checkoutFiles` lists the file names in
 * the checkout's root.
 */
export function envTextToAppend(text: string, separator: string, checkoutFiles: readonly string[]): string {
  const setting = findEnvSetting(text, 'COMPOSE_FILE');
  const existingDefaults = defaultFiles.flatMap(
    (candidates) => candidates.find((name) => checkoutFiles.includes(name)) ?? [],
  );
  const addTopologyFile = (files: string) => withTopologyFile(files, separator, topologyFileExpression);
  // Recomputes a line that kubelab wrote for the main file alone: the user may have added an override file.
  const isDefault =
    setting === undefined || ['', addTopologyFile(existingDefaults[0] ?? '')].includes(setting.value);
  const value = addTopologyFile(isDefault ? existingDefaults.join(separator) : setting.value);
  // A line in .env can only refer to variables that are defined above it.
  const prefixLine = findEnvSetting(text, 'KUBELAB_PORT_PREFIX')?.line ?? -1;
  if (setting?.value === value && setting.line > prefixLine) return '';
  const comment = '# Makes Compose follow `./kubelab add` and `remove` (docs/tasks/compose.md).';
  return `${text === '' || text.endsWith('\n') ? '' : '\n'}${comment}\nCOMPOSE_FILE=${value}\n`;
}
