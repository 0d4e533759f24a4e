// The documented command for measurements/tab.mjs.
import './measurements/tab.mjs';
