// Draws the links of the topology diagram on a canvas, and animates messages as particles: short lines that
// travel along a link.

import { bottomOf } from '../../model/boxes.js';
import type { Flow } from '../../model/flows.js';
import type { Layout } from '../../model/layout.js';
import { type MessageGroup, messageGroupOf, messageGroups } from '../../model/message-groups.js';
import { linkKey } from '../../model/rates.js';
import { routeOf } from '../../model/routes.js';
import { buildTrack, computePointOnTrack, type Track } from '../../model/track.js';

/** The maximum number of visible particles. Additional messages make particles wider instead. */
const particlesMax = 1_200;
/** A flow is the reported count of one kind of message between two components. */
const particlesPerFlow = 3;
/**
 * The server reports message counts at this interval. The start times of a report's particles are staggered
 * over the interval.
 */
const staggerMs = 100;
const pixelsPerMs = 0.42;
const flightMsMin = 260;
const particleLength = 6;
/** The widths of particles that stand for one message, up to four messages, and more. */
const particleWidths = [4, 5, 6.4] as const;
/** How far a particle is shifted to the right of its link, in pixels. */
const laneOffset = 0.8;
const lineWidth = 1.3;
/** If frames are further apart than this, the machine is busy, and only every second one is drawn. */
const slowFrameMs = 24;
const throttledDrawIntervalMs = 30;

/** The styles in drawing order. A client's links overlap, and a busy link is drawn over a faulty one. */
const linkStyles = ['quiet', 'faulty', 'busy'] as const;

export interface DrawnLink {
  readonly key: string;
  readonly style: (typeof linkStyles)[number];
}

/** The clock that drives the animation. */
export interface AnimationClock {
  nowMs(): number;
  isPaused(): boolean;
}

interface Line {
  readonly track: Track;
  readonly path: Path2D;
}

/** The animation of one or more messages in transit: a short line that moves along their link. */
interface Particle extends Line {
  readonly isReversed: boolean;
  readonly startMs: number;
  readonly flightMs: number;
  readonly widthIndex: number;
  readonly group: MessageGroup;
}

interface Colours {
  readonly links: Readonly<Record<DrawnLink['style'], string>>;
  readonly accent: string;
  readonly groups: Readonly<Record<MessageGroup, string>>;
}

/**
 * Draws links and the messages on them, 60 times a second while something moves. Components are
 * HTML elements above the canvas.
 */
export class FlowCanvas {
  readonly #canvas: HTMLCanvasElement;
  readonly #context: CanvasRenderingContext2D;
  readonly #clock: AnimationClock;
  /** If the user prefers reduced motion, there are no particles. */
  readonly #reducedMotion: boolean;
  #layout: Layout | undefined;
  /** A fingerprint of the scale and the card positions. The canvas is reset only when this value changes. */
  #layoutFingerprint = '';
  /** The geometry of each link, by link key. Computed when the link is first drawn. */
  #lines = new Map<string, Line>();
  #links: readonly DrawnLink[] = [];
  /** The keys of `#links`. Messages on other links get no particles. */
  #linkKeys: ReadonlySet<string> = new Set();
  #selectedKey = '';
  #hoveredKey = '';
  #scale = 1;
  #particles: Particle[] = [];
  #hiddenGroups: ReadonlySet<MessageGroup> = new Set();
  #colours: Colours;
  #frameId: number | undefined;
  #framesDrawn = 0;
  #averageFrameMs = 16;
  #lastFrameAtMs: number | undefined;
  #drawnAtMs = 0;

  constructor(canvas: HTMLCanvasElement, context: CanvasRenderingContext2D, clock: AnimationClock) {
    this.#clock = clock;
    this.#canvas = canvas;
    this.#context = context;
    this.#colours = readColours(canvas);
    this.#reducedMotion = matchMedia('(prefers-reduced-motion: reduce)').matches;
    this.#animate();
  }

  /** The number of frames drawn so far, for measurements. */
  get framesDrawn(): number {
    return this.#framesDrawn;
  }

  setLayout(layout: Layout, scale: number): void {
    const fingerprint = JSON.stringify([scale, layout.width, ...layout.cardsByName.values()]);
    if (fingerprint === this.#layoutFingerprint) return;
    this.#layoutFingerprint = fingerprint;
    this.#layout = layout;
    this.#lines = new Map();
    this.#scale = scale;
    const pixelRatio = Math.min(devicePixelRatio, 2);
    // End the canvas at the last card, because the pod rows below it may be many screens high.
    const linksHeight =
      Math.max(layout.bus.y + layout.bus.height, bottomOf([...layout.cardsByName.values()])) + particleLength;
    const [width, height] = [layout.width * scale, linksHeight * scale];
    this.#canvas.width = Math.round(width * pixelRatio);
    this.#canvas.height = Math.round(height * pixelRatio);
    this.#canvas.style.width = `${width}px`;
    this.#canvas.style.height = `${height}px`;
    this.#context.setTransform(pixelRatio * scale, 0, 0, pixelRatio * scale, 0, 0);
    this.#particles = [];
    // The resize has cleared the canvas, so the next frame must not be skipped.
    this.#drawnAtMs = 0;
    this.#animate();
  }

  setLinks(
    links: readonly DrawnLink[],
    options: { selected: string; hiddenGroups: ReadonlySet<MessageGroup> },
  ): void {
    this.#links = links;
    this.#linkKeys = new Set(links.map(({ key }) => key));
    this.#selectedKey = options.selected;
    this.#hiddenGroups = options.hiddenGroups;
    this.#animate();
  }

  recolour(): void {
    this.#colours = readColours(this.#canvas);
    this.#animate();
  }

  hover(key: string): void {
    this.#hoveredKey = key;
    this.#animate();
  }

  addFlows(flows: readonly Flow[]): void {
    // Messages arrive during a pause only when the user steps. Clear the frozen particles, because their
    // messages have been delivered by then.
    if (this.#clock.isPaused()) this.#particles = [];
    if (this.#reducedMotion || this.#clock.isPaused()) return;
    this.#animate();
    const nowMs = this.#clock.nowMs();
    for (const { from, to, kind, messages } of flows) {
      const group = messageGroupOf(kind);
      const key = linkKey(from, to);
      const line = this.#getLine(key);
      if (line === undefined || !this.#linkKeys.has(key) || this.#hiddenGroups.has(group)) continue;
      const isReversed = !key.startsWith(`${from}|`);
      const particleCount = Math.min(messages, particlesPerFlow, particlesMax - this.#particles.length);
      const flightMs = Math.max(flightMsMin, line.track.length / pixelsPerMs);
      const messagesPerParticle = messages / Math.max(1, particleCount);
      const widthIndex = messagesPerParticle <= 1 ? 0 : messagesPerParticle <= 4 ? 1 : 2;
      for (let particle = 0; particle < particleCount; particle += 1) {
        const startMs = nowMs + ((particle + 0.5) / particleCount) * staggerMs;
        this.#particles.push({ isReversed, startMs, flightMs, widthIndex, group, ...line });
      }
    }
  }

  /** Returns the link at a point of the canvas, in the canvas's pixels. */
  linkAt(x: number, y: number): string | undefined {
    const [px, py] = [x / this.#scale, y / this.#scale];
    let nearestKey: string | undefined;
    // A link counts as hit within 9 screen pixels.
    let nearestDistance = 9 / this.#scale;
    for (const { key } of this.#links)
      for (const point of this.#getLine(key)?.track.points ?? []) {
        const distance = Math.hypot(point.x - px, point.y - py);
        if (distance < nearestDistance) [nearestKey, nearestDistance] = [key, distance];
      }
    return nearestKey;
  }

  stop(): void {
    if (this.#frameId !== undefined) cancelAnimationFrame(this.#frameId);
  }

  #getLine(key: string): Line | undefined {
    const cachedLine = this.#lines.get(key);
    if (cachedLine !== undefined || this.#layout === undefined) return cachedLine;
    const [a = '', b = ''] = key.split('|');
    const [start, end] = [this.#layout.cardsByName.get(a), this.#layout.cardsByName.get(b)];
    if (start === undefined || end === undefined) return undefined;
    const route = routeOf(start, end, this.#layout);
    const path = new Path2D();
    for (const { x, y } of route) path.lineTo(x, y);
    const line = { track: buildTrack(route), path };
    this.#lines.set(key, line);
    return line;
  }

  /** Draws the next frame, and further ones while particles move. */
  #animate(): void {
    this.#frameId ??= requestAnimationFrame((nowMs) => {
      this.#frameId = undefined;
      const isMoving = this.#particles.length > 0 && !this.#clock.isPaused();
      if (this.#lastFrameAtMs !== undefined)
        this.#averageFrameMs = 0.9 * this.#averageFrameMs + 0.1 * Math.min(nowMs - this.#lastFrameAtMs, 200);
      this.#lastFrameAtMs = isMoving ? nowMs : undefined;
      const drawIntervalMs = isMoving && this.#averageFrameMs > slowFrameMs ? throttledDrawIntervalMs : 0;
      if (nowMs - this.#drawnAtMs >= drawIntervalMs) {
        this.#drawnAtMs = nowMs;
        this.#draw(this.#clock.nowMs());
        this.#framesDrawn += 1;
      }
      if (isMoving) this.#animate();
    });
  }

  #draw(nowMs: number): void {
    const context = this.#context;
    context.save();
    context.setTransform(1, 0, 0, 1, 0, 0);
    context.clearRect(0, 0, this.#canvas.width, this.#canvas.height);
    context.restore();
    this.#particles = this.#particles.filter(({ startMs, flightMs }) => nowMs < startMs + flightMs);
    this.#drawLinks();
    this.#drawParticles(nowMs);
  }

  #drawLinks(): void {
    const context = this.#context;
    const stroke = (key: string) => {
      const path = this.#getLine(key)?.path;
      if (path !== undefined) context.stroke(path);
    };
    context.lineWidth = lineWidth;
    for (const style of linkStyles) {
      context.strokeStyle = this.#colours.links[style];
      context.setLineDash(style === 'faulty' ? [6, 5] : []);
      for (const link of this.#links) if (link.style === style) stroke(link.key);
    }
    // Colour each link like the message that travels on it, so that the sender and receiver are easy to find.
    const faultyPaths = this.#links
      .filter(({ style }) => style === 'faulty')
      .map(({ key }) => this.#getLine(key)?.path);
    for (const [path, group] of new Map(this.#particles.map((particle) => [particle.path, particle.group]))) {
      context.strokeStyle = this.#colours.groups[group];
      if (!faultyPaths.includes(path)) context.stroke(path);
    }
    context.lineWidth = 2.4;
    context.strokeStyle = this.#colours.accent;
    for (const { key, style } of this.#links) {
      const touchesSelection =
        style === 'busy' &&
        key.split('|').some((end) => end === this.#selectedKey || end === this.#hoveredKey);
      if (touchesSelection || key === this.#selectedKey || key === this.#hoveredKey) stroke(key);
    }
  }

  /** Uses one path per colour and width, so a thousand lines take hardly longer than a few. */
  #drawParticles(nowMs: number): void {
    const context = this.#context;
    const [tail, head] = [
      { x: 0, y: 0 },
      { x: 0, y: 0 },
    ];
    context.lineCap = 'round';
    for (const group of messageGroups) {
      context.strokeStyle = this.#colours.groups[group];
      particleWidths.forEach((width, widthIndex) => {
        context.lineWidth = width;
        context.beginPath();
        for (const particle of this.#particles) {
          if (particle.group !== group || particle.widthIndex !== widthIndex || nowMs < particle.startMs)
            continue;
          const { track, isReversed } = particle;
          const distance = ((nowMs - particle.startMs) / particle.flightMs) * track.length;
          // Each direction keeps to its right, so that requests and responses do not overlap.
          computePointOnTrack(
            track,
            { distance: distance - particleLength, isReversed, sideOffset: laneOffset },
            tail,
          );
          computePointOnTrack(track, { distance, isReversed, sideOffset: laneOffset }, head);
          context.moveTo(tail.x, tail.y);
          context.lineTo(head.x, head.y);
        }
        context.stroke();
      });
    }
    context.lineCap = 'butt';
  }
}

function readColours(element: Element): Colours {
  const style = getComputedStyle(element);
  const readCssVariable = (name: string) => style.getPropertyValue(name).trim();
  return {
    links: {
      faulty: readCssVariable('--bad'),
      quiet: readCssVariable('--line'),
      busy: readCssVariable('--line-strong'),
    },
    accent: readCssVariable('--accent'),
    groups: {
      raft: readCssVariable('--kind-raft'),
      store: readCssVariable('--kind-store'),
      request: readCssVariable('--kind-request'),
      watch: readCssVariable('--kind-watch'),
      node: readCssVariable('--kind-node'),
      other: readCssVariable('--kind-other'),
    },
  };
}
