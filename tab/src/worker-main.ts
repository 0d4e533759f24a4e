// The entry point of the Web Worker that runs the simulated cluster and serves the dashboard.

import type { ToWorker } from '@kubelab/dashboard/tab';
import { decodeReplayPoint, replayPointBefore } from './run/replay-point.js';
import { Replayer } from './run/replayer.js';
import { DashboardServer, errorText, type PostToDashboard } from './view/dashboard-server.js';

interface Port {
  onmessage: (event: { readonly data: ToWorker }) => void;
  postMessage: PostToDashboard;
}

/**
 * A dedicated worker receives messages directly on `self`. A shared worker gets a new port on each page load.
 */
declare const self: Port & {
  onconnect: (event: { readonly ports: readonly [Port] }) => void;
  onerror: (message: string) => void;
  close(): void;
};

const replayer = new Replayer();
let server: DashboardServer | undefined;

async function handleMessage(message: ToWorker, post: PostToDashboard): Promise<void> {
  switch (message.type) {
    case 'trail':
      // This worker trails behind the live run, so that a rewind need not replay from the start. The message
      // has the website's version and files ("site") and the encoded run ("moment").
      await replayer.replayTo(
        message.site,
        replayPointBefore(decodeReplayPoint(message.moment), Math.round(message.atMs * 1_000)),
      );
      return;
    case 'begin':
      if (server !== undefined) return server.attach(post);
      server = new DashboardServer(message.site, message.beginning, post, replayer);
      return;
    case 'end':
      return self.close();
    default:
      return server?.receive(message);
  }
}

function listen(port: Port): void {
  const post: PostToDashboard = (message) => port.postMessage(message);
  const reportFailure = (error: unknown) =>
    post({ type: 'phase', phase: { type: 'failed', message: errorText(error) } });
  port.onmessage = ({ data }) => void handleMessage(data, post).catch(reportFailure);
  self.onerror = reportFailure;
}

if ('onmessage' in globalThis) listen(self);
else self.onconnect = ({ ports: [port] }) => listen(port);
