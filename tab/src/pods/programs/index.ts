import type { Program } from '../system/contract.js';
import { basicPrograms } from './basic.js';
import { filePrograms } from './files.js';
import { httpClients } from './http-clients.js';
import { networkTools } from './network-tools.js';
import { textPrograms } from './text.js';

/** The programs of the user's machine and of every image with a shell. */
export const commonPrograms: Readonly<Record<string, Program>> = {
  ...basicPrograms,
  ...filePrograms,
  ...textPrograms,
  ...httpClients,
  ...networkTools,
};
