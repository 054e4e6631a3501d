"use strict";
(() => {
  // dom.ts
  function fill(element, attributes, children) {
    for (const [name, value] of Object.entries(attributes)) {
      if (value === true) element.setAttribute(name, "");
      else if (value !== void 0 && value !== false) element.setAttribute(name, String(value));
    }
    element.append(...children.filter((child) => typeof child === "string" || child instanceof Node));
    return element;
  }
  function html(tag, attributes = {}, ...children) {
    return fill(document.createElement(tag), attributes, children);
  }
  function svg(tag, attributes = {}, ...children) {
    return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
  }
  function place(id) {
    const found = document.getElementById(id);
    if (!found) throw new Error(`the page has no #${id}`);
    return found;
  }

  // state_text.ts
  function readState(text) {
    const found = { headline: "", values: [], parts: [] };
    const rest = text.replace(/\[([^\]]*=[^\]]*)\]/g, (_all, part) => {
      found.parts.push(part);
      return "";
    });
    const words = [];
    for (const word of rest.split(" ").filter((each) => each !== "")) {
      const equals = word.indexOf("=");
      if (equals > 0) found.values.push([word.slice(0, equals).replaceAll("_", " "), word.slice(equals + 1)]);
      else words.push(word);
    }
    const names = new Set(found.values.map(([name]) => name));
    if (names.size !== found.values.length) return { headline: text, values: [], parts: [] };
    found.headline = words.join(" ").replace(/^[a-z_]+ n\d+( |$)/, "");
    return found;
  }

  // cards.ts
  var mostParts = 2;
  var mostCards = 12;
  var Cards = class {
    constructor(player2, chosen) {
      this.player = player2;
      this.chosen = chosen;
    }
    player;
    chosen;
    element = html("div", { class: "cards" });
    shown = -1;
    draw() {
      const moment = this.player.moment;
      if (moment === this.shown) return;
      this.shown = moment;
      const nodes = [...this.player.run.nodes.values()].sort((a, b) => a.id - b.id);
      const only = this.chosen();
      const some = only === 0 ? nodes.slice(0, mostCards) : nodes.filter((node) => node.id === only);
      const more = only === 0 && nodes.length > mostCards;
      this.element.replaceChildren(
        ...some.map((node) => this.card(node, moment)),
        ...more ? [html("p", { class: "soft" }, `Choose a node in the ring to see one of the other ${nodes.length - mostCards}.`)] : []
      );
    }
    redraw() {
      this.shown = -1;
      this.draw();
    }
    card(node, moment) {
      const alive = node.alive.at(moment);
      const leads = node.leads(moment);
      const told = node.told.at(moment);
      return html(
        "section",
        { class: `card${alive ? "" : " down"}${leads ? " leads" : ""}` },
        html("h2", {}, `n${node.id}`, alive && headline(node, moment), html("span", { class: "role" }, role(node, moment))),
        alive && state(node, moment),
        told !== "" && html("p", { class: node.told.changedAt(moment) ? "told fresh" : "told" }, told),
        log(node, moment, this.player.run.nodes.size > 3 ? 4 : 6)
      );
    }
  };
  function headline(node, moment) {
    const now = readState(node.state.at(moment)).headline;
    return html("span", { class: now === readState(node.state.at(moment - 1)).headline ? "" : "fresh" }, now);
  }
  function role(node, moment) {
    if (!node.alive.at(moment)) return node.whyDown.at(moment) === "" ? "not there yet" : `down: ${node.whyDown.at(moment)}`;
    const { leader, epoch } = node.follows.at(moment);
    if (leader === node.id) return epoch === 0 ? "leads" : `leads epoch ${epoch}`;
    return leader === 0 ? "" : `follows n${leader}`;
  }
  function state(node, moment) {
    const now = readState(node.state.at(moment));
    const before = node.state.changedAt(moment) ? readState(node.state.at(moment - 1)) : now;
    const old = new Map(before.values);
    const parts = now.parts.slice(-mostParts);
    return html(
      "div",
      { class: "state" },
      html(
        "dl",
        {},
        ...now.values.map(
          ([name, value]) => html("div", { class: old.get(name) === value ? "" : "fresh" }, html("dt", {}, name), html("dd", {}, value))
        )
      ),
      ...parts.map((part) => html("p", { class: "part" }, part)),
      now.parts.length > parts.length && html("p", { class: "soft" }, `and ${now.parts.length - parts.length} before`)
    );
  }
  function log(node, moment, most) {
    const { count, lines } = node.log.at(moment, most);
    if (lines.length === 0) return false;
    const hidden2 = count - lines.length;
    return html(
      "ol",
      { class: "log" },
      hidden2 > 0 && html("li", { class: "soft" }, `${hidden2} before`),
      ...lines.map(
        (line) => html(
          "li",
          {
            class: `${line.applied ? "applied" : line.durable ? "durable" : "writing"}${line.fresh ? " fresh" : ""}`,
            title: line.applied ? "applied" : line.durable ? "on disk" : "on its way to the disk"
          },
          html("b", {}, String(line.index)),
          html("i", {}, String(line.epoch)),
          html("span", {}, line.says)
        )
      )
    );
  }

  // colours.ts
  var hues = 6;
  var reply = /(?<=.)(Reply|Ack|Response|Answer)$/;
  function isReply(type) {
    return reply.test(type);
  }
  function stem(message) {
    return message.split(" ", 1)[0].replace(reply, "");
  }
  var Colours = class {
    stems;
    // the most frequent first
    hue = /* @__PURE__ */ new Map();
    constructor(run2) {
      const count = /* @__PURE__ */ new Map();
      for (const { type } of run2.messages) count.set(stem(type), (count.get(stem(type)) ?? 0) + 1);
      this.stems = [...count.keys()].sort((a, b) => count.get(b) - count.get(a));
      this.stems.forEach((name, i) => this.hue.set(name, i));
    }
    of(message) {
      const hue = this.hue.get(stem(message)) ?? hues;
      return hue < hues ? `var(--hue-${hue})` : "var(--hue-rest)";
    }
  };

  // happening_text.ts
  function tell(happening, colours2) {
    const { from, node, kind, says, client } = happening;
    if (client !== void 0) return html("span", {}, html("b", {}, `client ${client} ${kind === "ask" ? "→" : "←"} n${node} `), says);
    if (from === void 0) return html("span", { class: kind }, node !== 0 && html("b", {}, `n${node} `), says);
    const space = says.indexOf(" ");
    const type = space < 0 ? says : says.slice(0, space);
    return html(
      "span",
      { class: kind },
      html("b", {}, `n${from} → n${node} `),
      html("span", { class: "type", style: `--hue: ${colours2.of(type)}` }, type),
      space < 0 ? "" : says.slice(space),
      kind === "lost" && html("em", {}, " lost")
    );
  }
  function clock(ms) {
    return `${ms.toLocaleString("en", { minimumFractionDigits: 3, maximumFractionDigits: 3 })} ms`;
  }

  // list.ts
  var around = 25;
  var milestones = /* @__PURE__ */ new Set(["node", "leader", "fault", "phase", "failure"]);
  var List = class {
    constructor(player2, colours2, hidden2, choose2) {
      this.player = player2;
      this.colours = colours2;
      this.hidden = hidden2;
      this.choose = choose2;
      const options = [
        ["all", "All events"],
        ["milestones", "Milestones"],
        ["clients", "Clients"],
        ...[...player2.run.nodes.keys()].sort((a, b) => a - b).map((id) => [String(id), `Node n${id}`])
      ];
      for (const [value, text] of options) this.what.append(html("option", { value }, text));
      this.what.addEventListener("change", () => this.choose(Number(this.what.value) || 0));
      this.search.addEventListener("input", () => this.redraw());
      this.element = html("div", { class: "list" }, html("div", { class: "filter" }, this.what, this.search), this.rows);
      this.filter();
    }
    player;
    colours;
    hidden;
    choose;
    element;
    rows = html("ol");
    what = html("select", { "aria-label": "What to list" });
    search = html("input", { type: "search", placeholder: "Search", "aria-label": "Search" });
    all = [];
    shown = -1;
    // The node whose doings are listed; 0: not one in particular.
    get node() {
      return Number(this.what.value) || 0;
    }
    set node(id) {
      if (id !== 0) this.what.value = String(id);
      else if (this.node !== 0) this.what.value = "all";
    }
    draw() {
      const present = this.present();
      if (present === this.shown) return;
      this.shown = present;
      const first = Math.max(0, present - around);
      const some = this.all.slice(first, present + around);
      this.rows.replaceChildren(
        ...some.length === 0 ? [html("li", { class: "soft" }, "No event matches.")] : [],
        ...some.map((each, i) => this.row(each, first + i === present))
      );
      const row = this.rows.querySelector(".present");
      this.rows.scrollTop = row ? row.offsetTop - this.rows.offsetTop - this.rows.clientHeight / 3 : 0;
    }
    redraw() {
      this.filter();
      this.shown = -1;
      this.draw();
    }
    row(happening, present) {
      const time = clock(this.player.run.times[happening.moment] ?? 0);
      const button2 = html("button", { type: "button" }, html("time", {}, time), tell(happening, this.colours));
      button2.addEventListener("click", () => this.player.show(happening.moment));
      return html("li", { class: present ? "present" : "", "aria-current": present && "step" }, button2);
    }
    filter() {
      const what = this.what.value;
      const words = this.search.value.trim().toLowerCase();
      this.all = this.player.run.happenings.filter(
        (each) => (what === "all" || what === "milestones" && milestones.has(each.kind) || what === "clients" && each.client !== void 0 || this.node !== 0 && (each.node === this.node || each.from === this.node)) && (each.from === void 0 || !this.hidden.has(stem(each.says))) && (words === "" || each.says.toLowerCase().includes(words))
      );
    }
    // The last that has happened.
    present() {
      let low = 0;
      let high = this.all.length;
      while (low < high) {
        const middle2 = low + high >> 1;
        if (this.all[middle2].moment > this.player.moment) high = middle2;
        else low = middle2 + 1;
      }
      return low - 1;
    }
  };

  // controls.ts
  var icons = {
    play: "M4 2 L14 8 L4 14 Z",
    pause: "M4 2 H7 V14 H4 Z M10 2 H13 V14 H10 Z",
    back: "M11 2 L4 8 L11 14 Z",
    forward: "M5 2 L12 8 L5 14 Z",
    previous: "M2 2 H4 V14 H2 Z M14 2 L6 8 L14 14 Z",
    next: "M12 2 H14 V14 H12 Z M2 2 L10 8 L2 14 Z",
    slower: "M3 7 H13 V9 H3 Z",
    faster: "M3 7 H7 V3 H9 V7 H13 V9 H9 V13 H7 V9 H3 Z"
  };
  function icon(name) {
    return svg("svg", { viewBox: "0 0 16 16", "aria-hidden": "true" }, svg("path", { d: icons[name] }));
  }
  var Controls = class {
    constructor(player2) {
      this.player = player2;
      const step = (by) => () => player2.show(player2.moment + by);
      const slower = () => player2.faster(-1);
      const faster = () => player2.faster(1);
      const toggle = () => player2.toggle();
      this.play.addEventListener("click", toggle);
      this.element = html(
        "div",
        { class: "controls" },
        html(
          "span",
          { class: "steps" },
          button("previous", "To the previous milestone (Shift+Left)", () => this.leap(-1)),
          button("back", "One step back (Left)", step(-1)),
          this.play,
          button("forward", "One step forward (Right)", step(1)),
          button("next", "To the next milestone (Shift+Right)", () => this.leap(1))
        ),
        this.time,
        html("span", { class: "speed" }, button("slower", "Slower (-)", slower), this.pace, button("faster", "Faster (+)", faster))
      );
      const keys = {
        " ": toggle,
        ArrowLeft: step(-1),
        ArrowRight: step(1),
        "Shift+ArrowLeft": () => this.leap(-1),
        "Shift+ArrowRight": () => this.leap(1),
        Home: () => player2.show(0),
        End: () => player2.show(player2.run.times.length - 1),
        "-": slower,
        "+": faster
      };
      document.addEventListener("keydown", (event) => {
        const writes = event.target instanceof HTMLElement && event.target.matches("select, input[type=search]");
        const presses = event.key === " " && event.target instanceof HTMLButtonElement;
        const act = keys[(event.shiftKey && event.key.startsWith("Arrow") ? "Shift+" : "") + event.key];
        if (!act || writes || presses || event.ctrlKey || event.metaKey || event.altKey) return;
        event.preventDefault();
        act();
      });
    }
    player;
    element;
    play = html("button", { type: "button", class: "play" });
    time = html("output", { class: "time" });
    pace = html("output", { class: "pace" });
    draw() {
      const { playing, time, speed } = this.player;
      const says = playing ? "Pause" : "Play";
      if (this.play.title !== `${says} (Space)`) {
        this.play.replaceChildren(icon(playing ? "pause" : "play"), says);
        this.play.title = `${says} (Space)`;
      }
      this.time.textContent = clock(time);
      this.pace.textContent = `${speed} ms a second`;
    }
    leap(direction) {
      const { run: run2, moment } = this.player;
      const all = run2.happenings.filter((each) => milestones.has(each.kind)).map((each) => each.moment);
      const there = direction === 1 ? all.find((each) => each > moment) : all.findLast((each) => each < moment);
      this.player.show(there ?? (direction === 1 ? run2.times.length - 1 : 0));
    }
  };
  function button(name, title, act) {
    const made = html("button", { type: "button", title, "aria-label": title }, icon(name));
    made.addEventListener("click", act);
    return made;
  }

  // legend.ts
  var signs = [
    ["reply", "a reply"],
    ["leads", "leads"],
    ["down", "down"],
    ["cut", "link cut"],
    ["applied", "applied"],
    ["durable", "on disk"],
    ["writing", "not yet on disk"]
  ];
  function legend(colours2, hidden2, changed) {
    const types = colours2.stems.map((name) => {
      const box = html("input", { type: "checkbox", checked: !hidden2.has(name) });
      box.addEventListener("change", () => {
        if (box.checked) hidden2.delete(name);
        else hidden2.add(name);
        changed();
      });
      return html("label", { style: `--hue: ${colours2.of(name)}` }, box, name);
    });
    return html(
      "div",
      { class: "legend" },
      html("div", { class: "types" }, ...types),
      html("div", { class: "signs" }, ...signs.map(([name, says]) => html("span", { class: name }, says)))
    );
  }

  // player.ts
  var paces = [0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1e3];
  var boring = 0.35;
  var Player = class {
    constructor(run2) {
      this.run = run2;
      this.moment = 0;
      this.time = run2.times[0] ?? 0;
      this.pace = paces.indexOf(usualPace(run2));
    }
    run;
    time;
    moment;
    playing = false;
    pace;
    before = 0;
    // when the last frame was drawn
    watchers = [];
    watch(watcher) {
      this.watchers.push(watcher);
    }
    seek(time) {
      this.time = Math.min(Math.max(time, this.run.times[0] ?? 0), this.run.end);
      this.moment = this.run.momentAt(this.time);
      this.changed();
    }
    show(moment) {
      this.playing = false;
      this.moment = Math.min(Math.max(moment, 0), this.run.times.length - 1);
      this.time = this.run.times[this.moment] ?? 0;
      this.changed();
    }
    toggle() {
      if (!this.playing && this.time >= this.run.end) this.seek(0);
      this.playing = !this.playing;
      this.changed();
      if (this.playing) requestAnimationFrame((now) => this.begin(now));
    }
    get speed() {
      return paces[this.pace];
    }
    faster(steps) {
      this.pace = Math.min(Math.max(this.pace + steps, 0), paces.length - 1);
      this.changed();
    }
    begin(now) {
      this.before = now;
      this.tick(now);
    }
    tick(now) {
      if (!this.playing) return;
      const seconds = Math.min((now - this.before) / 1e3, 0.1);
      this.before = now;
      this.seek(this.time + this.skipped(seconds) + seconds * this.speed);
      if (this.time >= this.run.end) this.playing = false;
      if (!this.playing) return this.changed();
      requestAnimationFrame((next) => this.tick(next));
    }
    // Where nothing is on its way for long, time leaps.
    skipped(seconds) {
      const next = this.run.times[this.moment + 1];
      if (next === void 0 || this.run.flights.at(this.time).length !== 0) return 0;
      const gap = next - this.time;
      return gap > boring * this.speed ? gap * seconds / boring : 0;
    }
    changed() {
      for (const watcher of this.watchers) watcher();
    }
  };
  function usualPace(run2) {
    const flights = run2.messages.filter((message) => !message.lost).map((message) => message.arrives - message.sent);
    flights.sort((a, b) => a - b);
    const usual = flights[flights.length >> 1] ?? 1;
    return paces.find((pace) => pace >= usual) ?? paces[paces.length - 1];
  }

  // ring.ts
  var size = 400;
  var middle = size / 2;
  var Ring = class {
    constructor(player2, colours2, hidden2, choose2) {
      this.player = player2;
      this.colours = colours2;
      this.hidden = hidden2;
      const ids = [...player2.run.nodes.keys()].sort((a, b) => a - b);
      this.radius = Math.max(9, Math.min(30, 420 / Math.max(ids.length, 1)));
      const around2 = middle - this.radius - 12;
      const nodes = svg("g");
      ids.forEach((id, i) => {
        const angle = 2 * Math.PI * i / ids.length - Math.PI / 2;
        const spot = { x: middle + around2 * Math.cos(angle), y: middle + around2 * Math.sin(angle) };
        this.spots.set(id, spot);
        const body = this.body(id, spot);
        body.addEventListener("click", () => choose2(id));
        this.bodies.set(id, body);
        nodes.append(body);
      });
      this.element = svg("svg", { viewBox: `0 0 ${size} ${size}`, role: "img", "aria-label": "The nodes and their messages" });
      this.element.append(this.mesh(ids), this.links, this.arrows, nodes, this.dots);
    }
    player;
    colours;
    hidden;
    element;
    spots = /* @__PURE__ */ new Map();
    bodies = /* @__PURE__ */ new Map();
    links = svg("g");
    arrows = svg("g");
    dots = svg("g");
    radius;
    // of a node
    moment = -1;
    draw() {
      if (this.moment !== this.player.moment) this.settle(this.player.moment);
      this.fly(this.player.run.flights.at(this.player.time).filter((message) => !this.hidden.has(stem(message.type))));
    }
    redraw() {
      this.moment = -1;
      this.draw();
    }
    // All links, where there are few.
    mesh(ids) {
      const lines = ids.flatMap((a) => ids.filter((b) => a < b).map((b) => this.line(a, b, { class: "link" })));
      return svg("g", {}, ...ids.length <= 9 ? lines : []);
    }
    body(id, { x, y }) {
      const r = this.radius;
      return svg(
        "g",
        { class: "node", transform: `translate(${x} ${y})` },
        svg("title"),
        svg("circle", { r }),
        svg("text", { class: "name", y: r > 20 ? -1 : r * 0.35, "font-size": Math.max(9, r * 0.55) }, `n${id}`),
        svg("text", { class: "epoch", y: r * 0.5, "font-size": 9 })
      );
    }
    // What holds until the next moment.
    settle(moment) {
      this.moment = moment;
      const run2 = this.player.run;
      const happening = run2.happeningsAt(moment);
      const busy = new Set(happening.map((each) => each.node));
      for (const [id, body] of this.bodies) {
        const node = run2.nodes.get(id);
        const alive = node.alive.at(moment);
        const leads = node.leads(moment);
        body.setAttribute("class", ["node", alive ? "" : "down", leads ? "leads" : "", busy.has(id) ? "busy" : ""].join(" "));
        body.querySelector("title").textContent = `n${id}: ${alive ? node.state.at(moment) || "up" : `down (${node.whyDown.at(moment) || "not there yet"})`}`;
        const epoch = node.follows.at(moment).epoch;
        body.querySelector(".epoch").textContent = this.radius <= 20 ? "" : !alive ? "down" : leads ? `leads ${epoch || ""}` : "";
      }
      this.links.replaceChildren(...run2.cut.at(moment).map(([from, to]) => this.line(from, to, { class: "cut" })));
      this.arrows.replaceChildren(
        ...happening.filter((each) => each.from !== void 0 && each.from !== each.node).map((each) => {
          const stroke = this.colours.of(each.says.split(" ", 1)[0]);
          return this.arrow(each.from, each.node, { class: each.kind === "lost" ? "arrow lost" : "arrow", stroke });
        })
      );
    }
    // From the rim of one node to that of the other.
    way(from, to) {
      const a = this.spot(from);
      const b = this.spot(to);
      const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
      const dx = (b.x - a.x) / length;
      const dy = (b.y - a.y) / length;
      const rim = this.radius + 5;
      return { a: { x: a.x + dx * rim, y: a.y + dy * rim }, b: { x: b.x - dx * rim, y: b.y - dy * rim }, dx, dy };
    }
    line(from, to, attributes) {
      const { a, b } = this.way(from, to);
      return svg("line", { x1: a.x, y1: a.y, x2: b.x, y2: b.y, ...attributes });
    }
    arrow(from, to, attributes) {
      const { a, b, dx, dy } = this.way(from, to);
      const wing = (side) => `${b.x - 9 * dx - side * 5 * dy},${b.y - 9 * dy + side * 5 * dx}`;
      return svg("path", { d: `M${a.x},${a.y} L${b.x},${b.y} M${wing(1)} L${b.x},${b.y} L${wing(-1)}`, ...attributes });
    }
    spot(id) {
      return this.spots.get(id) ?? { x: middle, y: middle };
    }
    fly(messages) {
      while (this.dots.children.length < messages.length) this.dots.append(svg("circle", { class: "dot" }, svg("title")));
      while (this.dots.children.length > messages.length) this.dots.lastChild.remove();
      messages.forEach((message, i) => {
        const dot = this.dots.children[i];
        const part = (this.player.time - message.sent) / (message.arrives - message.sent);
        const way = message.lost ? part / 2 : part;
        const { a, b } = this.way(message.from, message.to);
        dot.setAttribute("cx", String(a.x + (b.x - a.x) * way));
        dot.setAttribute("cy", String(a.y + (b.y - a.y) * way));
        dot.setAttribute("r", message.lost ? String(5 * (1 - part)) : "5");
        dot.style.setProperty("--hue", this.colours.of(message.type));
        dot.classList.toggle("reply", isReply(message.type));
        dot.firstElementChild.textContent = `n${message.from} to n${message.to}: ${message.text}`;
      });
    }
  };

  // history.ts
  var History = class {
    constructor(first) {
      this.first = first;
    }
    first;
    since = [];
    values = [];
    // Moments never go back.
    set(moment, value) {
      const last = this.since.length - 1;
      if (this.since[last] === moment) {
        this.values[last] = value;
      } else if (value !== this.latest()) {
        this.since.push(moment);
        this.values.push(value);
      }
    }
    latest() {
      return this.values.length === 0 ? this.first : this.values[this.values.length - 1];
    }
    at(moment) {
      const after = firstAbove(this.since, moment);
      return after === 0 ? this.first : this.values[after - 1];
    }
    changedAt(moment) {
      return this.since[firstAbove(this.since, moment) - 1] === moment;
    }
  };
  function firstAbove(sorted, limit) {
    let low = 0;
    let high = sorted.length;
    while (low < high) {
      const middle2 = low + high >> 1;
      if (sorted[middle2] > limit) high = middle2;
      else low = middle2 + 1;
    }
    return low;
  }

  // flights.ts
  var block = 128;
  var Flights = class {
    // arrival within each block of messages
    // In the order in which they were sent.
    constructor(messages) {
      this.messages = messages;
      messages.forEach((message, i) => {
        const at = Math.floor(i / block);
        this.latest[at] = Math.max(this.latest[at] ?? 0, message.arrives);
      });
    }
    messages;
    latest = [];
    at(time) {
      const found = [];
      for (let i = 0; i < this.latest.length; ++i) {
        if (this.latest[i] <= time) continue;
        for (const message of this.messages.slice(i * block, (i + 1) * block)) {
          if (message.sent > time) return found;
          if (message.arrives > time) found.push(message);
        }
      }
      return found;
    }
  };

  // log_story.ts
  var LogStory = class {
    applied = new History(0);
    entries = /* @__PURE__ */ new Map();
    first = new History(1);
    last = new History(0);
    durable = new History(0);
    writing = /* @__PURE__ */ new Map();
    // tickets of writes in flight: up to where each brings the log
    append(moment, entry) {
      let history = this.entries.get(entry.index);
      if (!history) this.entries.set(entry.index, history = new History(null));
      history.set(moment, entry);
      if (this.last.latest() < this.first.latest()) this.first.set(moment, entry.index);
      this.last.set(moment, entry.index);
    }
    truncate(moment, from) {
      this.last.set(moment, from - 1);
      this.durable.set(moment, Math.min(this.durable.latest(), from - 1));
      for (const [ticket, upto] of this.writing) this.writing.set(ticket, Math.min(upto, from - 1));
    }
    forget(moment, upto) {
      this.first.set(moment, Math.max(this.first.latest(), upto + 1));
      this.last.set(moment, Math.max(this.last.latest(), upto));
    }
    written(ticket) {
      this.writing.set(ticket, this.last.latest());
    }
    synced(moment, ticket) {
      let upto = this.durable.latest();
      for (const [written, last] of this.writing) {
        if (written > ticket) continue;
        upto = Math.max(upto, last);
        this.writing.delete(written);
      }
      this.durable.set(moment, Math.min(upto, this.last.latest()));
    }
    // With what its disk held.
    restart(moment, first, last) {
      this.writing.clear();
      this.first.set(moment, Math.max(first, 1));
      this.last.set(moment, last);
      this.durable.set(moment, last);
    }
    // How many there are, and the newest of them.
    at(moment, most) {
      const last = this.last.at(moment);
      const first = this.first.at(moment);
      const durable = this.durable.at(moment);
      const applied = this.applied.at(moment);
      const lines = [];
      for (let index = Math.max(first, last - most + 1); index <= last; ++index) {
        const history = this.entries.get(index);
        const entry = history?.at(moment);
        if (!history || !entry) continue;
        lines.push({ ...entry, durable: index <= durable, applied: index <= applied, fresh: history.changedAt(moment) });
      }
      return { count: Math.max(0, last - first + 1), lines };
    }
  };

  // node_story.ts
  var NodeStory = class {
    constructor(id) {
      this.id = id;
    }
    id;
    alive = new History(false);
    whyDown = new History("");
    state = new History("");
    follows = new History({ leader: 0, epoch: 0 });
    told = new History("");
    // what it said last to its host: a decision, say
    log = new LogStory();
    leads(moment) {
      return this.alive.at(moment) && this.follows.at(moment).leader === this.id;
    }
  };

  // run.ts
  var Run = class {
    title = "A run";
    repeat = "";
    // the command that shows it again
    times = [];
    // of the moments, in ms
    nodes = /* @__PURE__ */ new Map();
    happenings = [];
    faults = [];
    cut = new History([]);
    chapter = new History("");
    messages = [];
    flights;
    failure;
    constructor(film) {
      let now = -1;
      for (const event of film) {
        if (event.t > now) this.times.push(event.t / 1e6);
        now = Math.max(now, event.t);
        this.take(event, this.times.length - 1);
      }
      for (const fault of this.faults) fault.until = Math.min(fault.until, this.end);
      this.flights = new Flights(this.messages);
    }
    get end() {
      return this.times[this.times.length - 1] ?? 0;
    }
    momentAt(time) {
      return Math.max(0, firstAbove(this.times, time) - 1);
    }
    // The place in `happenings` of the first behind this moment.
    behind(moment) {
      let low = 0;
      let high = this.happenings.length;
      while (low < high) {
        const middle2 = low + high >> 1;
        if (this.happenings[middle2].moment > moment) high = middle2;
        else low = middle2 + 1;
      }
      return low;
    }
    happeningsAt(moment) {
      return this.happenings.slice(this.behind(moment - 1), this.behind(moment));
    }
    node(id) {
      let story = this.nodes.get(id);
      if (!story) this.nodes.set(id, story = new NodeStory(id));
      return story;
    }
    tell(moment, kind, node, says, from) {
      this.happenings.push({ moment, kind, node, says, ...from === void 0 ? {} : { from } });
    }
    take(event, moment) {
      switch (event.event) {
        case "run":
          this.title = event.title;
          this.repeat = event.repeat;
          return;
        case "send":
          return this.send(moment, event);
        case "deliver":
          return this.tell(moment, "message", event.node, event.says, event.from);
        case "state":
          this.node(event.node).log.applied.set(moment, event.applied || appliedIn(event.says));
          return this.node(event.node).state.set(moment, event.says);
        case "append":
          return this.node(event.node).log.append(moment, event);
        case "truncate":
          return this.node(event.node).log.truncate(moment, event.from);
        case "forget":
          return this.node(event.node).log.forget(moment, event.upto);
        case "written":
          return this.node(event.node).log.written(event.ticket);
        case "durable":
          return this.node(event.node).log.synced(moment, event.ticket);
        case "start":
          return this.start(moment, event);
        case "down":
          this.node(event.node).alive.set(moment, false);
          this.node(event.node).whyDown.set(moment, event.says);
          return this.tell(moment, "node", event.node, `goes down: ${event.says}`);
        case "leader":
          return this.lead(moment, event);
        case "links":
          return this.cut.set(moment, event.cut);
        case "note":
          this.node(event.node).told.set(moment, event.says);
          return this.tell(moment, "node", event.node, event.says);
        case "remark":
          return this.tell(moment, "node", event.node, event.says);
        case "ask":
        case "answer":
          this.happenings.push({ moment, kind: event.event, node: event.node, client: event.client, says: event.says });
          return;
        case "fault":
          this.faults.push({ from: this.times[moment], until: Infinity, says: event.says });
          return this.tell(moment, "fault", 0, withoutTimes(event.says));
        case "heal":
          return this.heal(moment, event.says);
        case "phase":
          return this.tell(moment, "phase", 0, event.says);
        case "chapter":
          this.chapter.set(moment, event.says);
          return this.tell(moment, "phase", 0, event.says);
        case "failure":
          this.tell(moment, "failure", 0, event.says);
          this.failure = this.happenings[this.happenings.length - 1];
      }
    }
    send(moment, event) {
      const sent = this.times[moment];
      const type = event.says.split(" ", 1)[0];
      const common = { from: event.node, to: event.to, type, text: event.says, sent };
      for (const arrives of event.arrives) this.messages.push({ ...common, arrives: arrives / 1e6, lost: false });
      if (event.arrives.length !== 0) return;
      this.messages.push({ ...common, arrives: sent + 1, lost: true });
      this.tell(moment, "lost", event.to, event.says, event.node);
    }
    start(moment, event) {
      const node = this.node(event.node);
      const again = node.whyDown.latest() !== "";
      node.alive.set(moment, true);
      node.follows.set(moment, { leader: 0, epoch: 0 });
      if (event.last !== void 0) node.log.restart(moment, event.first ?? 1, event.last);
      if (again) this.tell(moment, "node", event.node, "starts again");
    }
    lead(moment, event) {
      this.node(event.node).follows.set(moment, { leader: event.leader, epoch: event.epoch });
      const epoch = event.epoch === 0 ? "" : ` in epoch ${event.epoch}`;
      if (event.leader === event.node) this.tell(moment, "leader", event.node, `leads${epoch}`);
    }
    heal(moment, says) {
      const ended = this.faults.find((fault) => fault.until === Infinity && fault.says.startsWith(says));
      if (ended) ended.until = this.times[moment];
      this.tell(moment, "fault", 0, `over: ${withoutTimes(says)}`);
    }
  };
  function appliedIn(state2) {
    return Number(/\b(?:applied|executed)[= ](\d+)/.exec(state2)?.[1] ?? 0);
  }
  function withoutTimes(fault) {
    return fault.replace(/ from [\d.]+ ms to [\d.]+ ms/, "").replaceAll("_", " ");
  }

  // timeline.ts
  var width = 1e3;
  var height = 40;
  var lanes = 3;
  var Timeline = class {
    constructor(player2) {
      this.player = player2;
      const { run: run2 } = player2;
      this.handle = html("input", { type: "range", min: 0, max: Math.max(run2.end, 1e-3), step: "any", "aria-label": "Time" });
      this.handle.addEventListener("input", () => {
        player2.playing = false;
        player2.seek(Number(this.handle.value));
      });
      this.element = html("div", { class: "timeline" }, picture(run2), this.handle);
    }
    player;
    element;
    handle;
    draw() {
      this.handle.value = String(this.player.time);
      this.handle.setAttribute("aria-valuetext", clock(this.player.time));
    }
  };
  function picture(run2) {
    const x = (time) => run2.end === 0 ? 0 : time / run2.end * width;
    const drawing = svg("svg", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": "true" });
    drawing.append(svg("path", { class: "traffic", d: traffic(run2) }));
    run2.faults.forEach((fault, i) => {
      const wide = Math.max(x(fault.until) - x(fault.from), 2);
      drawing.append(svg("rect", { class: "fault", x: x(fault.from), width: wide, y: 1 + i % lanes * 4, height: 3 }));
    });
    for (const each of run2.happenings) {
      if (!milestones.has(each.kind) || each.kind === "fault") continue;
      const at = x(run2.times[each.moment] ?? 0);
      drawing.append(svg("line", { class: each.kind, x1: at, x2: at, y1: each.kind === "failure" ? 0 : 16, y2: height }));
    }
    return drawing;
  }
  function traffic(run2) {
    const columns = 250;
    const count = new Array(columns).fill(0);
    for (const message of run2.messages) {
      const column = Math.min(columns - 1, Math.floor(message.sent / (run2.end || 1) * columns));
      count[column]++;
    }
    const most = Math.max(...count, 1);
    const points = count.map((each, i) => `${(i + 0.5) / columns * width},${height - each / most * (height - 16)}`);
    return `M0,${height} L${points.join(" L")} L${width},${height} Z`;
  }

  // main.ts
  var run = new Run(JSON.parse(place("film").textContent ?? "[]"));
  var player = new Player(run);
  var colours = new Colours(run);
  var hidden = /* @__PURE__ */ new Set();
  var choose = (node) => {
    list.node = list.node === node ? 0 : node;
    list.redraw();
    cards.redraw();
  };
  var list = new List(player, colours, hidden, () => {
    list.redraw();
    cards.redraw();
  });
  var cards = new Cards(player, () => list.node);
  var ring = new Ring(player, colours, hidden, choose);
  var timeline = new Timeline(player);
  var controls = new Controls(player);
  document.title = run.title;
  place("title").textContent = run.title;
  place("repeat").textContent = run.repeat;
  place("ring").append(ring.element);
  place("legend").append(
    legend(colours, hidden, () => {
      ring.redraw();
      list.redraw();
    })
  );
  place("cards").append(cards.element);
  place("list").append(list.element);
  place("bar").append(timeline.element, controls.element);
  if (run.failure) {
    const { moment, says } = run.failure;
    const there = html("button", { type: "button" }, "Show it");
    there.addEventListener("click", () => player.show(moment));
    place("failure").replaceChildren(html("b", {}, "Violated: "), says, " ", there);
  }
  var drawn = -1;
  player.watch(() => {
    ring.draw();
    cards.draw();
    list.draw();
    timeline.draw();
    controls.draw();
    if (drawn === player.moment) return;
    drawn = player.moment;
    place("chapter").textContent = run.chapter.at(drawn);
    place("now").replaceChildren(...run.happeningsAt(drawn).map((each) => html("p", {}, tell(each, colours))));
  });
  player.show(run.failure ? run.failure.moment : 0);
})();
