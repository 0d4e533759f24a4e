// For `./kubelab`: builds what a cluster needs. With `--check`, only exits with 1 if that is outdated.
import { confirmClusterBuild, prepareCluster } from './prepare.mjs';

if (process.argv[2] !== '--check') prepareCluster();
else if (!confirmClusterBuild()) process.exitCode = 1;
