/** What the example's two web servers answer: one serves the till, and the other the panel with the switches. */
import { file, json } from './http.js';

export function addTill(routes, settings) {
  routes.set('GET /', file('till/index.html'));
  for (const name of ['style.css', 'till.js', 'client.js', 'resolvers.js', 'worker.js'])
    routes.set(`GET /${name}`, file(`till/${name}`));
  // Your app imports 'tideline/client/early' through its bundler. This example has none, so it takes a bundled copy.
  routes.set('GET /tideline-client.js', file('../../dist/clients/bundled/client.js'));
  routes.set('GET /settings.js', () => ({
    type: 'text/javascript',
    body: `export default ${JSON.stringify(settings)};`,
  }));
}

const officeQuery = `{
  sales { totalCount }
  stock(where: { shop: { eq: "harbour" } }) { nodes { left product { name } } }
}`;
const delivery = 'mutation { updateStock(where: {}, all: true, increment: { left: 5 }) { __typename } }';

/** The panel asks the servers directly and as the admin, so it sees both sides of a cut. */
export function addPanel(routes, { hub, spoke, cables, tillUrl }) {
  const switches = { internet: true, laptop: true };
  /** A start or a stop of the laptop takes a moment, and the next one waits for it. */
  let laptopSettled = Promise.resolve();

  async function state() {
    const { sales, stock } = await hub.ask(officeQuery);
    const atSpoke = await spoke.ask('{ replica { hub { state backlog } } }').catch(() => undefined);
    const office = { sales: sales.totalCount, stock: stock.nodes };
    return json({ switches, tillUrl, office, link: atSpoke?.replica.hub ?? null });
  }

  function switchInternet(isOn) {
    switches.internet = isOn;
    for (const cable of cables) cable.isUp = isOn;
    return json(switches);
  }

  async function switchLaptop(isOn) {
    switches.laptop = isOn;
    laptopSettled = laptopSettled.then(() => (isOn ? spoke.start() : spoke.stop()));
    await laptopSettled;
    return json(switches);
  }

  routes.set('GET /', file('panel/index.html'));
  routes.set('GET /panel.js', file('panel/panel.js'));
  routes.set('GET /panel.css', file('panel/panel.css'));
  routes.set('GET /style.css', file('till/style.css'));
  routes.set('GET /state', state);
  routes.set('PUT /delivery', async () => json(await hub.ask(delivery)));
  for (const position of ['on', 'off']) {
    routes.set(`PUT /internet/${position}`, () => switchInternet(position === 'on'));
    routes.set(`PUT /laptop/${position}`, () => switchLaptop(position === 'on'));
  }
}
