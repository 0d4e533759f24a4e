import type { Illustration } from '@kubelab/chaos';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { hoveredPart, scene } from '../live/topology/scene.js';
import { navigate } from '../router.js';
import { splitAtPartNames } from './model/part-names.js';
import { guidePath, isGuideRoute } from './open-guide.js';

/**
 * Applies a guide page's illustration: which parts the topology diagram shows and highlights, and which view
 * opens. Outside the guide's route, the diagram is not filtered. The diagram reads its shown and highlighted
 * parts from the `scene` signal.
 */
export function useIllustration({ show, highlight, view }: Illustration, pageKey: string): void {
  const controlsDiagram = isGuideRoute.value;
  useLayoutEffect(() => {
    if (controlsDiagram) scene.value = { show, highlight };
    return () => {
      scene.value = {};
      hoveredPart.value = '';
    };
  }, [pageKey, controlsDiagram]);
  const isPastFirstRender = useRef(false);
  useLayoutEffect(() => {
    // After a reload, the view that the reader has chosen stays open.
    const targetPath = view ?? (controlsDiagram ? undefined : guidePath.peek());
    if (targetPath !== undefined && (controlsDiagram || isPastFirstRender.current))
      navigate(`#${targetPath}`, { replace: true });
    isPastFirstRender.current = true;
  }, [pageKey]);
}

/** Returns the handlers with which an element highlights a part of the diagram. */
export function highlightHandlers(part: string | undefined) {
  const setHighlight = () => (hoveredPart.value = part ?? '');
  const clearHighlight = () => (hoveredPart.value = '');
  // A name that was tapped or clicked keeps its diagram box highlighted until the name loses focus.
  const onMouseLeave = ({ target }: Event) => target === document.activeElement || clearHighlight();
  return { onMouseEnter: setHighlight, onFocus: setHighlight, onMouseLeave, onBlur: clearHighlight };
}

/** Wraps a name so that hovering over it or focusing it highlights `part` in the diagram. */
export function PartName(props: { readonly part: string | undefined; readonly children: ComponentChildren }) {
  if (props.part === undefined || !isGuideRoute.value) return <>{props.children}</>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a button would let the line break before a full stop.
    <span tabIndex={0} class="part-name" {...highlightHandlers(props.part)}>
      {props.children}
    </span>
  );
}

/** Plain text in which hovering over a name, such as "scheduler", highlights its box in the diagram. */
export function TextWithPartNames({ text }: { readonly text: string }) {
  return (
    <>
      {splitAtPartNames(text, scene.value).map((piece, index) => (
        <PartName key={index} part={piece.part}>
          {piece.text}
        </PartName>
      ))}
    </>
  );
}
