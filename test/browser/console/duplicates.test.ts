import { expect, it } from 'vitest';
import { adminSecret, bearer } from '../../server/identity/tokens.ts';
import { openRealHeadOffice, task } from '../../together/sites/shops.ts';
import { faultsOf, openStage } from './stage.ts';

it('the page of conflicts lists documents with the same number until one is removed', async () => {
  await using stage = await openStage();
  await using hub = await openRealHeadOffice();
  await using shop = await hub.openSpoke('east');
  shop.link.cut();
  await hub.admin.write('handOverKeys(from: "east", force: true)');
  await hub.admin.write(task('web'));
  await shop.ask(`mutation { ${task('till')} }`, {}, bearer(adminSecret));
  const page = await stage.open('/conflicts', hub);
  await page.getByText('No conflicts').waitFor();

  shop.link.heal();

  const links = page.getByText('Same store and number in tasks').locator('..').getByRole('link');
  await links.first().waitFor();
  expect([await links.allTextContents(), await faultsOf(page, 'duplicates')]).toEqual([['till', 'web'], []]);
  await hub.admin.write('removeTask(id: "web") { __typename }');
  await page.getByText('No conflicts').waitFor();
  await stage.closePages();
}, 180_000);
