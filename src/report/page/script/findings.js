// Lists the findings, the worst first, with commands to copy.

const FINDINGS_FIRST = 10;

function drawFindings(root, findings, { places }) {
  const create = ({ severity, group, text, remedy }) => {
    const about = element("p", { className: "about" }, group ?? "the cluster");
    about.prepend(element("span", { className: `severity ${severity}` }, severity));
    const parts = [about, element("p", null, sentence(text))];
    const finding = element("div", { className: "finding" }, ...parts, ...drawRemedy(remedy));
    if (places.has(group)) finding.dataset.database = places.get(group);
    return [finding];
  };
  root.replaceChildren(...list("findings", findings, create, FINDINGS_FIRST));
}

/** What to do, with one list of commands for all steps up to the next manual one. */
function drawRemedy(remedy) {
  const runs = [];
  for (const step of remedy.steps.length > 0 ? remedy.steps : [remedy]) {
    const last = runs.at(-1);
    if (last && step.kind !== "manual" && last[0].kind !== "manual") last.push(step);
    else if (step.text !== "") runs.push([step]);
  }

  return runs.flatMap((steps) => {
    const text = steps.map((step) => sentence(step.text)).join(" ");
    const undo = steps.flatMap((step) => step.undo ?? []);
    const lines = steps.flatMap((step) => step.commands).join(" &&\n");
    const script = undo.length > 0 ? `${lines} ||\n{ ${undo.join("; ")}; false; }` : lines;
    const about = element("p", { className: "quiet" }, text);
    return script === "" ? [about] : [about, command(script)];
  });
}

/** A command with a button that copies it. */
function command(text) {
  const code = element("code", null, text);
  const button = element("button", { type: "button" }, "Copy");
  button.addEventListener("click", async () => {
    button.textContent = (await copy(code)) ? "Copied" : "Selected";
    setTimeout(() => (button.textContent = "Copy"), 2000);
  });
  return element("div", { className: "command" }, code, button);
}

/** Copies a text. If the browser does not allow it, the text is selected. */
async function copy(code) {
  getSelection().selectAllChildren(code);
  try {
    await navigator.clipboard.writeText(code.textContent);
    return true;
  } catch {
    return false;
  }
}
