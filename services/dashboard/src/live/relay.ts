import { WireError } from '@kubelab/wire';
import type { Identity } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import type { ComponentClients } from '../component-clients.js';
import type { SocketHandler } from './socket.adapter.js';

/**
 * Forwards a component's RPC stream to a browser's WebSocket. The browser's first frame contains the request
 * parameters. The browser then receives { head } with the JSON part of each message, then { end: true } or {
 * error: { code, message } }.
 */
export function relay(
  clients: Pick<ComponentClients, 'openStream'>,
  component: string,
  method: string,
  user?: Identity,
): SocketHandler {
  const controller = new AbortController();
  let send: (frame: string) => boolean = () => false;
  let close: (reason: string) => void = () => {};
  let hasStarted = false;
  const sendOrClose = (frame: object) => {
    // Disconnect a browser that reads too slowly, because a stream with missing changes would be wrong.
    if (!send(JSON.stringify(frame))) close('the client read too slowly');
  };
  const forwardStream = async (head: unknown) => {
    try {
      for await (const message of clients.openStream(component, method, head, controller.signal))
        sendOrClose({ head: message.head });
      sendOrClose({ end: true });
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      if (!controller.signal.aborted) sendOrClose({ error: { code: error.code, message: error.message } });
    }
    close('over');
  };
  return {
    onOpen: (sendFrame, closeSocket) => {
      send = sendFrame;
      close = closeSocket;
    },
    onMessage: (head) => {
      if (hasStarted) return;
      hasStarted = true;
      // Overwrite the request's `as` field with the authenticated user, because the chaos service authorizes
      // scenarios with that identity.
      const as = user && { commonName: user.commonName, organizations: user.organizations };
      void forwardStream(as === undefined ? head : { ...propertiesOf(head), as });
    },
    onClose: () => controller.abort(),
  };
}
