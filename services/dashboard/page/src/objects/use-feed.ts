import { useLayoutEffect, useState } from 'preact/hooks';
import { Feed, type FeedOptions } from './feed.js';

/**
 * Keeps a `Feed` (a watched list of API objects) open while the calling component is mounted. Reopens the
 * feed when `key` changes. Returns undefined without a key.
 */
export function useFeed<Item extends { readonly key: string }>(
  key: string | undefined,
  getOptions: () => FeedOptions<Item>,
): Feed<Item> | undefined {
  const [feed, setFeed] = useState<Feed<Item> | undefined>(undefined);
  // A layout effect sends the request before the browser paints.
  useLayoutEffect(() => {
    if (key === undefined) return;
    const newFeed = new Feed(getOptions());
    setFeed(newFeed);
    return () => {
      newFeed.close();
      setFeed(undefined);
    };
  }, [key]);
  return feed;
}
