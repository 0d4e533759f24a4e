import { useEffect } from 'preact/hooks';
import { link, navigate } from '../router.js';
import { Notice } from '../ui/notice.js';
import { chapters, courseTexts } from './chapters.js';
import { useIllustration } from './illustration.js';
import { ChapterLookupContext, Markdown } from './markdown.js';
import { goToGuidePage, guidePathSegments } from './open-guide.js';
import { markCompleted } from './progress.js';
import { PageIndicator, Pager, Slide } from './slide.js';

/** Shows a course chapter, one section per page. For example, `/course/NAME/2` shows the second section. */
export default function ChapterGuide() {
  const [, name = '', pageText = '1'] = guidePathSegments.value;
  const page = Number(pageText);
  const chapter = courseTexts.get(name);
  const section = chapter?.sections[page - 1];
  const isLastPage = page === chapter?.sections.length;
  useIllustration(section?.stage ?? {}, `${name}/${page}`);
  useEffect(() => {
    if (isLastPage) markCompleted('chapter', name);
  }, [name, isLastPage]);
  if (chapter === undefined || section === undefined) return <Notice title="The course has no such page" />;
  const chapterIndex = chapters.indexOf(chapter);
  const [previousChapter, nextChapter] =
    chapterIndex < 0 ? [] : [chapters[chapterIndex - 1], chapters[chapterIndex + 1]];
  const createNavigationHandler =
    (chapterName: string | undefined, pageNumber = 1) =>
    () =>
      chapterName === undefined
        ? navigate('#/course')
        : goToGuidePage(link('/course', chapterName, String(pageNumber)));
  const footer = (
    <Pager
      onBack={
        page > 1
          ? createNavigationHandler(name, page - 1)
          : createNavigationHandler(previousChapter?.name, previousChapter?.sections.length)
      }
      onNext={
        isLastPage ? createNavigationHandler(nextChapter?.name) : createNavigationHandler(name, page + 1)
      }
      nextLabel={!isLastPage ? 'Next' : nextChapter === undefined ? 'All chapters' : 'Next chapter'}
    >
      <PageIndicator page={page} pageCount={chapter.sections.length} />
    </Pager>
  );
  return (
    <Slide
      key={name}
      overline={page > 1 ? chapter.title : undefined}
      title={section.title}
      page={page}
      footer={footer}
    >
      <ChapterLookupContext.Provider value={(linkedName) => courseTexts.get(linkedName || name)}>
        <Markdown tokens={section.blocks} />
      </ChapterLookupContext.Provider>
    </Slide>
  );
}
