/**
 * The mount point of the repository inside a test system (see table.ts). All folders in this file are
 * outside /usr and /opt, which are visible to containers of built-in images.
 */
export const checkoutFolder = '/srv/checkout';
/** The mount point of the kubelab npm package, kubectl and the test images. */
export const testInputsFolder = '/srv/supplies';
/** Holds programs that the test needs even if the system under test lacks them. */
export const programsFolder = '/srv/programs';
