// Installs the packages that a cluster's build needs, unless they are there already, as in a base image.
import { install } from './prepare.mjs';

install({ development: false });
