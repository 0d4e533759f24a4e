import { portExpression } from '@kubelab/supervisor/cluster';
import { hostMountSecurityOptions } from './compose-nodes.js';
import type { ComposeService } from './yaml-text.js';

const loopbackPortMapping = (port: number, variable: string) => [
  `127.0.0.1:${portExpression(port, variable)}:${port}`,
];

/**
 * The optional third-party services of the generated docker-compose.yml. Each starts only if its Compose
 * profile is enabled. The YAML anchor `*confined` drops all capabilities, and `*completed` waits for a
 * service to exit successfully.
 */
export const profileServices: readonly ComposeService[] = [
  {
    name: 'jaeger',
    comment: [
      'OTEL_EXPORTER_OTLP_ENDPOINT=http://jaeger:4318 docker compose --profile tracing up: traces at http://127.0.0.1:16686',
    ],
    fields: {
      '<<': '*confined',
      image: `\${JAEGER_IMAGE:-jaegertracing/jaeger:2.21.0}`,
      profiles: ['tracing'],
      restart: 'unless-stopped',
      // Only for a JAEGER_IMAGE of Jaeger 1, which has no default trace limit. Jaeger 2 needs no settings.
      environment: { COLLECTOR_OTLP_ENABLED: 'true', MEMORY_MAX_TRACES: '50000' },
      // Jaeger's port already has five digits, so KUBELAB_PORT_PREFIX cannot apply. It has its own variable.
      ports: [`127.0.0.1:\${KUBELAB_JAEGER_PORT:-16686}:16686`],
      networks: ['cluster'],
    },
  },
  {
    name: 'prometheus',
    comment: ['docker compose --profile monitoring up: Grafana dashboards at http://127.0.0.1:3000'],
    fields: {
      '<<': '*confined',
      image: `\${PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}`,
      profiles: ['monitoring'],
      restart: 'unless-stopped',
      // Runs as root to read its TLS client key, which root owns.
      user: 'root',
      // Lets root write to the image's data directory, which another user owns.
      cap_add: ['DAC_OVERRIDE'],
      command: [
        '--config.file=/etc/prometheus/prometheus.yml',
        '--storage.tsdb.path=/prometheus',
        '--storage.tsdb.retention.time=2d',
      ],
      depends_on: { 'set-up': '*completed' },
      security_opt: hostMountSecurityOptions,
      volumes: [
        './deploy/monitoring/prometheus.yml:/etc/prometheus/prometheus.yml:ro',
        'pki-prometheus:/pki:ro',
        'prometheus:/prometheus',
      ],
      ports: loopbackPortMapping(9090, 'KUBELAB_PROMETHEUS_PORT'),
      networks: ['cluster'],
    },
  },
  {
    name: 'loki',
    comment: [
      'Receives all logs if OTEL_EXPORTER_OTLP_LOGS_ENDPOINT is http://loki:3100/otlp/v1/logs. Grafana shows them.',
    ],
    fields: {
      '<<': '*confined',
      image: `\${LOKI_IMAGE:-grafana/loki:3.7.8}`,
      profiles: ['monitoring'],
      restart: 'unless-stopped',
      command: ['-config.file=/etc/loki/loki.yml'],
      security_opt: hostMountSecurityOptions,
      volumes: ['./deploy/monitoring/loki.yml:/etc/loki/loki.yml:ro', 'loki:/loki'],
      networks: ['cluster'],
    },
  },
  {
    name: 'grafana',
    comment: ['Grafana is published only on 127.0.0.1, so it requires no password.'],
    fields: {
      '<<': '*confined',
      image: `\${GRAFANA_IMAGE:-grafana/grafana:11.4.0}`,
      profiles: ['monitoring'],
      restart: 'unless-stopped',
      environment: {
        GF_AUTH_ANONYMOUS_ENABLED: 'true',
        GF_AUTH_ANONYMOUS_ORG_ROLE: 'Viewer',
        // Gives viewers access to the Explore page for ad hoc queries. They still cannot save anything.
        GF_USERS_VIEWERS_CAN_EDIT: 'true',
        GF_ANALYTICS_REPORTING_ENABLED: 'false',
        GF_USERS_DEFAULT_THEME: 'system',
        GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: '/var/lib/grafana/dashboards/kubelab-cluster.json',
      },
      depends_on: ['prometheus', 'loki'],
      security_opt: hostMountSecurityOptions,
      volumes: [
        './deploy/monitoring/grafana/provisioning:/etc/grafana/provisioning:ro',
        './deploy/monitoring/grafana/boards:/var/lib/grafana/dashboards:ro',
      ],
      ports: loopbackPortMapping(3000, 'KUBELAB_GRAFANA_PORT'),
      networks: ['cluster'],
    },
  },
];
