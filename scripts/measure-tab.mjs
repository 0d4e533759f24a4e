// Measures the in-browser cluster. The implementation is in measurements/tab.mjs.
import './measurements/tab.mjs';
