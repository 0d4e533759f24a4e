import markdown from '../../../../../docs/course/first-steps.md?raw';
import { link, navigate } from '../router.js';
import { useIllustration } from './illustration.js';
import { Markdown } from './markdown.js';
import { parseChapter } from './model/chapter.js';
import { goToGuidePage, guidePathSegments } from './open-guide.js';
import { PageIndicator, Pager, Slide } from './slide.js';

const { sections } = parseChapter('first-steps', markdown);

/**
 * The introductory tutorial, which loads without the rest of the course. `/start` is its first page and
 * `/start/1` its second.
 */
export default function FirstSteps() {
  const page = Math.max(
    0,
    sections.findIndex((_, index) => String(index) === guidePathSegments.value[1]),
  );
  const { title = '', blocks = [], stage = {} } = sections[page] ?? {};
  useIllustration(stage, String(page));
  const isLastPage = page === sections.length - 1;
  const createPageTurnHandler = (offset: number) => () =>
    goToGuidePage(link('/start', String(page + offset)));
  const footer = (
    <Pager
      onBack={page === 0 ? undefined : createPageTurnHandler(-1)}
      onNext={isLastPage ? () => navigate('#/course') : createPageTurnHandler(1)}
      nextLabel={isLastPage ? 'The course' : 'Next'}
    >
      <PageIndicator page={page + 1} pageCount={sections.length} />
    </Pager>
  );
  return (
    <Slide title={title} page={page} footer={footer}>
      <Markdown tokens={blocks} />
    </Slide>
  );
}
