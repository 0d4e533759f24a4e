import type { Logger } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import { DiskError, type World } from '@kubelab/world';
import type { Sessions } from './sessions.js';

/** How long the result of a review is used. */
export const reviewIntervalMs = 5_000;
/** Above this limit, the oldest review is forgotten, and repeated when it is needed. */
const reviewsMax = 1_000;

/** Signs the session out if it was started with a Kubernetes token that the API now rejects. */
export type CheckToken = (session: string) => Promise<void>;

interface Dependencies {
  readonly world: Pick<World, 'clock'>;
  readonly sessions: Pick<Sessions, 'verifySession' | 'revoke'>;
  /** Returns undefined if the token is rejected. Rejects with WireError if no apiserver can decide. */
  readonly reviewToken: (token: string) => Promise<object | undefined>;
  readonly log: Logger;
}

interface Review {
  /** Infinite while the review is in progress. */
  validUntilMs: number;
  isApiDown: boolean;
  done?: Promise<void>;
}

/** A session continues while the API is down, because the dashboard is needed most during an outage. */
export function createTokenCheck({ world, sessions, reviewToken, log }: Dependencies): CheckToken {
  const reviews = new Map<string, Review>();
  const runReview = async (session: string, token: string, review: Review) => {
    try {
      const user = await reviewToken(token);
      review.isApiDown = false;
      if (user === undefined) await sessions.revoke(session);
    } catch (error) {
      if (error instanceof WireError) review.isApiDown = true;
      else if (error instanceof DiskError) log.warn({ error }, 'the end of a session could not be saved');
      else throw error;
    } finally {
      review.validUntilMs = world.clock.monotonicMs() + reviewIntervalMs;
    }
  };
  return async (session) => {
    const token = sessions.verifySession(session)?.bearerToken;
    if (token === undefined) return;
    const review = reviews.get(session) ?? { validUntilMs: Number.NEGATIVE_INFINITY, isApiDown: false };
    reviews.set(session, review);
    const [oldest = ''] = reviews.keys();
    if (reviews.size > reviewsMax) reviews.delete(oldest);
    if (review.validUntilMs <= world.clock.monotonicMs()) {
      review.validUntilMs = Number.POSITIVE_INFINITY;
      review.done = runReview(session, token, review);
    }
    // During an outage, requests do not wait for each review to time out.
    if (!review.isApiDown) await review.done;
  };
}
