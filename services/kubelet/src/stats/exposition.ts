export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/**
 * Formats a metric in Prometheus' text format. In label values, only backslashes, double quotes and newlines
 * are escaped.
 */
export function formatMetricFamily(
  name: string,
  type: 'counter' | 'gauge',
  help: string,
  samples: readonly Sample[],
): string[] {
  const quote = (text: string) => `"${text.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`;
  const formatSample = ({ labels, value }: Sample) => {
    const labelPairs = Object.keys(labels)
      .sort()
      .map((key) => `${key}=${quote(labels[key] ?? '')}`);
    return `${name}${labelPairs.length === 0 ? '' : `{${labelPairs.join(',')}}`} ${value}`;
  };
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...samples.map(formatSample)];
}
