// Runs the kubectl commands in the named files of transcripts/ against a cluster, and compares their output
// with the output recorded there.

import { verifyTranscripts } from '../../src/verify-transcripts.js';

await verifyTranscripts({ transcripts: ['apply', 'create', 'change'], kubectls: 'newest' });
