// Installs and compiles what is missing or older than its sources. Every npm script does this first.
import { prepare } from './prepare.mjs';

prepare();
