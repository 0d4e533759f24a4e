// Measures the dashboard's load time and frame rate. The implementation is in measurements/dashboard.mjs.
import './measurements/dashboard.mjs';
