import t from 'tap';
import { allocatorSettings, environmentOf, shortLivedFlags } from '../src/processes/process-settings.js';

t.test(
  'only components that connect to servers outside the cluster read the system CA certificates',
  async (t) => {
    const baseEnv = { PATH: '/bin', SSL_CERT_FILE: '/etc/ssl/all.pem' };
    t.strictSame(environmentOf('scheduler', baseEnv), { ...allocatorSettings, PATH: '/bin' });
    t.strictSame(environmentOf('kubelet', baseEnv), { ...allocatorSettings, ...baseEnv });
    t.strictSame(environmentOf('apiserver', baseEnv), {
      ...allocatorSettings,
      MALLOC_ARENA_MAX: '8',
      ...baseEnv,
    });
    const tracingEnv = { ...baseEnv, OTEL_EXPORTER_OTLP_ENDPOINT: 'https://traces.example' };
    t.strictSame(environmentOf('scheduler', tracingEnv), { ...allocatorSettings, ...tracingEnv });
  },
);

t.test("only a temporary cluster runs without V8's memory reducer", async (t) => {
  t.strictSame(shortLivedFlags({ KUBELAB_SHORT_LIVED: '1' }), ['--no-memory-reducer']);
  t.strictSame(shortLivedFlags({}), []);
});

t.test("a temporary cluster keeps malloc's defaults, and the user's own settings", async (t) => {
  const baseEnv = { KUBELAB_SHORT_LIVED: '1', MALLOC_TOP_PAD_: '16384' };
  t.strictSame(environmentOf('apiserver', baseEnv), baseEnv);
});
