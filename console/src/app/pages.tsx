/** The parts of the console. Most visits begin with the data; the others load when they are first shown. */
import { Button } from '@mantine/core';
import {
  Archive,
  CircleX,
  CodeXml,
  Compass,
  Gauge,
  GitMerge,
  History,
  Network,
  ShieldCheck,
  Table2,
} from 'lucide-react';
import { lazy, Suspense } from 'react';
import { Link, Redirect, Route, Switch, useLocation } from 'wouter';
import { Page } from '../components/page.tsx';
import { Empty, Loading } from '../components/states.tsx';
import DataPage from '../data/data-page.tsx';
import { ErrorBoundary } from './error-boundary.tsx';

export const parts = [
  {
    name: 'Data',
    path: '/data',
    parameters: '/:collection?',
    icon: Table2,
    page: DataPage,
  },
  { name: 'History', path: '/history', icon: History, page: lazy(() => import('../history/history-page.tsx')) },
  { name: 'API', path: '/api', icon: CodeXml, page: lazy(() => import('../examples/examples-page.tsx')) },
  {
    name: 'Conflicts',
    path: '/conflicts',
    icon: GitMerge,
    page: lazy(() => import('../conflicts/conflicts-page.tsx')),
  },
  { name: 'Access', path: '/access', icon: ShieldCheck, page: lazy(() => import('../access/access-page.tsx')) },
  { name: 'Failures', path: '/failures', icon: CircleX, page: lazy(() => import('../queries/failures-page.tsx')) },
  { name: 'Queries', path: '/queries', icon: Gauge, page: lazy(() => import('../queries/queries-page.tsx')) },
  {
    name: 'Deprecated',
    path: '/deprecated',
    icon: Archive,
    page: lazy(() => import('../queries/deprecations-page.tsx')),
  },
  { name: 'Site', path: '/site', icon: Network, page: lazy(() => import('../site/site-page.tsx')) },
];

export function Pages() {
  const [location] = useLocation();
  return (
    <ErrorBoundary place={location}>
      <Suspense fallback={<Loading />}>
        <Switch>
          {parts.map(({ path, parameters = '', page: Part }) => (
            <Route key={path} path={path + parameters}>
              <Part />
            </Route>
          ))}
          <Route path="/">
            <Redirect to="/data" replace />
          </Route>
          <Route>
            <NotFound />
          </Route>
        </Switch>
      </Suspense>
    </ErrorBoundary>
  );
}

function NotFound() {
  const back = (
    <Button component={Link} href="/data" variant="default">
      Show the data
    </Button>
  );
  return (
    <Page title="Not found">
      <Empty icon={Compass} title="The console has no page at this address" action={back} />
    </Page>
  );
}
