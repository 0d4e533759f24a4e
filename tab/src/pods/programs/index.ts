import type { Program } from '../system/contract.js';
import { awk } from './awk/awk.js';
import { basicPrograms } from './basic.js';
import { filePrograms } from './files.js';
import { filterPrograms } from './filters.js';
import { httpClients } from './http-clients.js';
import { jq, yq } from './jq.js';
import { networkTools } from './network-tools.js';
import { openssl } from './openssl/openssl.js';
import { commandRunners } from './runners.js';
import { sed } from './sed/sed.js';
import { systemInfoPrograms } from './system-info.js';
import { textPrograms } from './text.js';

/** The simulated commands that are available both in the user's terminal and in containers. */
export const commonPrograms: Readonly<Record<string, Program>> = {
  ...basicPrograms,
  ...filePrograms,
  ...textPrograms,
  ...httpClients,
  ...networkTools,
  ...filterPrograms,
  ...commandRunners,
  ...systemInfoPrograms,
  awk,
  sed,
  jq,
  yq,
  openssl,
};
