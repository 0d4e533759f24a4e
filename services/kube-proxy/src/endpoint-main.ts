// The entry point of the API endpoint, the TCP load balancer in front of the apiservers. The values of both
// flags can change while it runs.

import { runComponent } from '@kubelab/component';
import { mapLiveValue } from '@kubelab/wire';
import { parseForward, startEndpoint } from './endpoint.js';

void runComponent({
  component: 'kube-proxy',
  about: 'Forwards TCP connections from one address to an apiserver that works.',
  example: '--forward 127.0.0.1:6443=127.0.0.1:6444,127.0.0.1:6445',
  flags: {
    forward: {
      kind: 'string',
      isReloadable: true,
      description: 'HOST:PORT=HOST:PORT,HOST:PORT (several with ; between)',
    },
    peers: {
      kind: 'members',
      isReloadable: true,
      default: '',
      description: 'NAME=HOST:PORT,... names the targets in traces',
    },
  },
  start: (world, config, flags) =>
    startEndpoint(world, {
      ...config,
      names: flags.peers,
      forwards: mapLiveValue(flags.forward, (text) => text.split(';').map(parseForward)),
    }),
});
