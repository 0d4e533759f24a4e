import { readableYaml } from '@kubelab/api/readable-yaml';
import { prometheusJobs } from '@kubelab/supervisor/containers';

interface ConfigOptions {
  /** The lines of the file's header comment, without `#`. */
  readonly comment: readonly string[];
  /** The path from which Prometheus reads ca.crt and its client certificate. */
  readonly pki: string;
  /** For each job, the fields that tell Prometheus its targets. */
  readonly jobs: Readonly<Record<string, object>>;
}

/** Returns the text of a prometheus.yml. */
export function formatPrometheusConfig({ comment, pki, jobs }: ConfigOptions): string {
  const tlsConfig = {
    ca_file: `${pki}/ca.crt`,
    cert_file: `${pki}/prometheus.crt`,
    key_file: `${pki}/prometheus.key`,
  };
  const config = {
    global: { scrape_interval: '5s', scrape_timeout: '4s' },
    scrape_configs: Object.entries(jobs).map(([name, targets]) => ({
      job_name: name,
      scheme: 'https',
      tls_config: tlsConfig,
      ...targets,
    })),
  };
  const text = readableYaml(config, { isOneLine: (key) => ['labels', 'targets', 'files'].includes(key) });
  return `${comment.map((line) => `# ${line}\n`).join('')}${text}`;
}

/**
 * Returns the text of deploy/monitoring/prometheus.yml, which uses file-based discovery and therefore fits
 * any topology.
 */
export function prometheusFile(): string {
  return formatPrometheusConfig({
    comment: [
      'Prometheus for docker-compose.yml (profile `monitoring`). The `set-up` container writes the target files.',
      'It is generated from packages/topology. `kubelab env prometheus` prints a configuration for a Prometheus on your machine.',
    ],
    pki: '/pki',
    jobs: Object.fromEntries(
      prometheusJobs.map((job) => [job, { file_sd_configs: [{ files: [`/pki/${job}.json`] }] }]),
    ),
  });
}
