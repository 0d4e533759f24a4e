import type { FromWorker, ToWorker } from '@kubelab/dashboard/tab';
import { PageServer } from './view/page-server.js';

/** The global object of a Web Worker. */
declare const self: {
  onmessage: (event: { readonly data: ToWorker }) => void;
  postMessage(message: FromWorker): void;
};

let server: PageServer | undefined;

self.onmessage = ({ data }) => {
  if (data.type === 'begin')
    server = new PageServer(data.site, data.beginning, (reply) => self.postMessage(reply));
  else server?.receive(data);
};
