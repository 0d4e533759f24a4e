import { WireError } from '@kubelab/wire';
import type { Identity } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import type { ComponentClients } from '../calls.js';
import type { SocketHandler } from './socket.adapter.js';

/**
 * Sends frames to the page: { head } for each message, then { end: true } or { error: { code, message } }.
 */
export function relay(
  calls: Pick<ComponentClients, 'openStream'>,
  component: string,
  method: string,
  visitor?: Identity,
): SocketHandler {
  const controller = new AbortController();
  let send: (frame: string) => boolean = () => false;
  let close: (reason: string) => void = () => {};
  let hasStarted = false;
  const sendOrClose = (frame: object) => {
    // Disconnect a page that reads too slowly, because a stream with missing changes would be wrong.
    if (!send(JSON.stringify(frame))) close('the client read too slowly');
  };
  const follow = async (head: unknown) => {
    try {
      for await (const message of calls.openStream(component, method, head, controller.signal))
        sendOrClose({ head: message.head });
      sendOrClose({ end: true });
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      if (!controller.signal.aborted) sendOrClose({ error: { code: error.code, message: error.message } });
    }
    close('over');
  };
  return {
    opened: (sendFrame, closeSocket) => {
      send = sendFrame;
      close = closeSocket;
    },
    message: (head) => {
      if (hasStarted) return;
      hasStarted = true;
      // chaos-0 checks a scenario against the permissions of `as`, so the page must not choose it.
      const as = visitor && { commonName: visitor.commonName, organizations: visitor.organizations };
      void follow(as === undefined ? head : { ...propertiesOf(head), as });
    },
    closed: () => controller.abort(),
  };
}
