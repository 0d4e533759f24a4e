import { portExpression } from '@kubelab/supervisor/cluster';
import { hostMountSecurityOptions } from './compose-nodes.js';
import type { ComposeService } from './yaml-text.js';

/** Has the password of Grafana and Jaeger. Their users cannot read Prometheus' key in the same volume. */
const passwordVolume = 'pki-monitoring:/pki:ro';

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
      'Sign in as admin. To print the password, run: docker compose exec jaeger cat /pki/password',
    ],
    fields: {
      '<<': '*confined',
      image: `\${JAEGER_IMAGE:-jaegertracing/jaeger:2.21.0}`,
      profiles: ['tracing'],
      restart: 'unless-stopped',
      command: ['--config=/etc/jaeger/jaeger.yml'],
      depends_on: { 'set-up': '*completed' },
      security_opt: hostMountSecurityOptions,
      volumes: ['./deploy/monitoring/jaeger.yml:/etc/jaeger/jaeger.yml:ro', passwordVolume],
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
    comment: ['Sign in as admin. To print the password, run: docker compose exec grafana cat /pki/password'],
    fields: {
      '<<': '*confined',
      image: `\${GRAFANA_IMAGE:-grafana/grafana:11.4.0}`,
      profiles: ['monitoring'],
      restart: 'unless-stopped',
      environment: {
        GF_SECURITY_ADMIN_PASSWORD__FILE: '/pki/password',
        GF_ANALYTICS_REPORTING_ENABLED: 'false',
        GF_USERS_DEFAULT_THEME: 'system',
        GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: '/var/lib/grafana/dashboards/kubelab-cluster.json',
      },
      depends_on: ['prometheus', 'loki'],
      security_opt: hostMountSecurityOptions,
      volumes: [
        './deploy/monitoring/grafana/provisioning:/etc/grafana/provisioning:ro',
        './deploy/monitoring/grafana/boards:/var/lib/grafana/dashboards:ro',
        passwordVolume,
      ],
      ports: [`127.0.0.1:${portExpression(3000, 'KUBELAB_GRAFANA_PORT')}:3000`],
      networks: ['cluster'],
    },
  },
];
