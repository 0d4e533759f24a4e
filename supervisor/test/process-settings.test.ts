import t from 'tap';
import { allocatorSettings, environmentOf } from '../src/processes/process-settings.js';

t.test('only components that connect to other servers read the system CA certificates', async (t) => {
  const given = { PATH: '/bin', SSL_CERT_FILE: '/etc/ssl/all.pem' };
  t.strictSame(environmentOf('scheduler', given), { ...allocatorSettings, PATH: '/bin' });
  t.strictSame(environmentOf('kubelet', given), { ...allocatorSettings, ...given });
  t.strictSame(environmentOf('apiserver', given), { ...allocatorSettings, MALLOC_ARENA_MAX: '8', ...given });
  const exporting = { ...given, OTEL_EXPORTER_OTLP_ENDPOINT: 'https://traces.example' };
  t.strictSame(environmentOf('scheduler', exporting), { ...allocatorSettings, ...exporting });
});
