// The documented command for measurements/dashboard.mjs.
import './measurements/dashboard.mjs';
