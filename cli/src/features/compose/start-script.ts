import { allocatorOverrides, allocatorSettings, memoryFlags } from '@kubelab/supervisor/processes';
import { componentKinds, descriptionOf } from '@kubelab/topology';
import { nodesFolder } from './compose-nodes.js';

/**
 * Returns the entry point of the containers' image, a shell script: `start dist/NAME.mjs FLAG...` runs the
 * program with the memory settings that `kubelab up` gives it. Variables that the container sets itself take
 * precedence. If the `reload` service has left a component's build in `reloadFolder`, that build runs.
 */
export function containerStart(reloadFolder: string = `${nodesFolder}/reload`): string {
  const caseBranches = componentKinds.flatMap((kind) => {
    const flags = memoryFlags(kind);
    const commands = exportCommands(allocatorOverrides(kind));
    if (flags.length > 0) commands.push(`set -- ${flags.join(' ')} "$@"`);
    // --use-openssl-ca saves the 25 ms of loading Node.js' bundled CA certificates, which only components
    // that call external servers need.
    if (!descriptionOf(kind).process?.needsPublicCas)
      commands.push(
        '[ -n "$OTEL_EXPORTER_OTLP_ENDPOINT$OTEL_EXPORTER_OTLP_TRACES_ENDPOINT" ] || set -- --use-openssl-ca "$@"',
      );
    return commands.length === 0 ? [] : [`  dist/${kind}.mjs) ${commands.join('; ')} ;;`];
  });
  // Each export sets its variable only if it is still unset, so the per-component values must precede these
  // general defaults.
  const defaultExports = exportCommands(allocatorSettings);
  return [
    '#!/bin/sh',
    `program=\${1%.mjs}`,
    `archive="${reloadFolder}/\${program#dist/}.tar"`,
    // The CLI always runs from the image, because `set-up` and `supervisor` have all keys.
    `case $1 in ${componentKinds.map((kind) => `dist/${kind}.mjs`).join('|')})`,
    '  if [ -f "$archive" ]; then tar --extract --recursive-unlink --no-same-owner --file "$archive" || exit; fi',
    'esac',
    'case $1 in',
    ...caseBranches,
    'esac',
    ...defaultExports,
    'exec node "$@"',
    '',
  ].join('\n');
}

function exportCommands(defaults: Readonly<Record<string, string>>): string[] {
  return Object.entries(defaults).map(([name, value]) => `export ${name}="\${${name}-${value}}"`);
}
