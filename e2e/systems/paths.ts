/**
 * The test's own files in a system. They are outside of /usr and /opt, which containers of the
 * catalogue see. enter.sh mounts the first two.
 */
export const checkoutFolder = '/srv/checkout';
/** The package of kubelab, kubectl, and the images. */
export const suppliesFolder = '/srv/supplies';
export const programsFolder = '/srv/programs';
