// The parts of the command line that the terminal of the browser tab runs.
export { builtInKubectl, commonFlags, titleOf } from '../kubectl/built-in.js';
export { ConnectionError, KubectlError, type ServerLink, type StreamRequest } from '../kubectl/contract.js';
export { isStatus, refusal } from '../kubectl/errors.js';
export { userFiles } from '../kubectl/user-files.js';
export { verbs } from '../kubectl/verbs/index.js';
export { type Terminal, terminalLine } from '../output.js';
export { kubelabInTab, type TabHost, wordsAfter } from './program.js';
