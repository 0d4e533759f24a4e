import { computed } from '@preact/signals';
import { navigate, route } from '../router.js';
import { tabStorage } from '../ui/storage.js';
import { storedList } from '../ui/stored-list.js';

/**
 * A guide is a lab, a chapter, an exercise or the first steps. Navigating to a guide's route opens the guide
 * next to the topology diagram. The guide stays open when the reader switches views, because guides refer to
 * other views.
 */
const guideRoutePattern = /^\/(start(\/|$)|(labs|course|exercises)\/.)/;
const listRoutePattern = /^\/(labs|course|exercises)\/?$/;

/**
 * `kubelab site --only-own` adds this element. That command builds a static website with only the user's labs
 * and exercises, without the course or the first steps.
 */
export const hasOnlyCustomMaterial = document.querySelector('meta[name=kubelab-only-own]') !== null;
/** The page with which a cluster in a tab opens. */
export const firstPage = hasOnlyCustomMaterial ? '#/exercises' : '#/start';

const storedPath = storedList(tabStorage, 'kubelab-guide');

/** The path of the open guide, such as `/course/scheduler/2`. */
export const guidePath = computed(() => storedPath.value[0]);
export const guidePathSegments = computed(() => guidePath.value?.split('/').slice(1) ?? []);
export const isGuideRoute = computed(() => guideRoutePattern.test(route.value.path));

route.subscribe(({ path }) => {
  if (guideRoutePattern.test(path)) storedPath.value = [path];
  else if (listRoutePattern.test(path)) storedPath.value = [];
});

/** Shows another page of a guide. `target` is a result of link(). */
export function goToGuidePage(target: string): void {
  if (isGuideRoute.peek()) navigate(target, { replace: true });
  else storedPath.value = [target.slice(1)];
}

export function closeGuide(): void {
  storedPath.value = [];
  if (isGuideRoute.peek()) navigate('#/');
}
