//! `reelmesh setup --add`: adds machines to `cluster.toml`, and prints their join commands.

use node_base::config::{Config, Node, Role};
use node_cli::{Error, Shared};

use super::file::{self, Machine};
use super::host::{self, Draft, Host};
use super::{Args, plan, running, say, usage};

/// The changes to the file.
#[derive(Default)]
struct Changes {
    text: String,
    added: Vec<String>,
    /// Learners that become voters.
    promoted: Vec<String>,
    /// The machines that get a join command.
    joining: Vec<String>,
}

pub(super) async fn run(
    shared: &Shared,
    host: &Host,
    args: &Args,
    config: &Config,
    own: &Node,
) -> Result<(), Error> {
    // A token lists only voters, so the machine would fetch another node's file.
    if own.role != Role::Voter {
        return Err(
            usage(format!("{} is not a voter", own.name)).hint("run this command on a voter")
        );
    }
    let client = running::client(shared, own)?;
    let members = running::members(&client).await?;
    let is_member = |name: &str| members.iter().any(|node| node.name == name);

    let before = host.config_text()?;
    let mut changes = Changes {
        text: before.clone(),
        ..Changes::default()
    };
    for machine in &args.add {
        changes.include(machine, args, config, own, is_member)?;
    }
    plan::check_voters(config, args, changes.added.len() + changes.promoted.len())?;

    let keeps_origin = !changes.added.is_empty() && plan::needs_origin_host(config);
    if keeps_origin {
        changes.text = file::with_origin_host(&changes.text, &own.name);
    }
    let draft = Draft::new(changes.text.clone())?;
    if changes.text != before {
        host::rewrite(&host.config, &changes.text)?;
    }

    report(shared, host, config, &draft.config, &changes);
    if keeps_origin {
        say(shared, &file::origin_host_notice(&own.name));
    }
    if changes.promoted.iter().any(|name| is_member(name)) {
        let mut apply = host.reelmesh();
        apply.args(["apply", "--no-wait"]).arg(&host.config);
        host::output(&mut apply, "change the roles")
            .map_err(|error| error.hint("to try again, run `sudo reelmesh apply` with the file"))?;
    }
    for name in &changes.joining {
        let node = plan::own_node(&draft.config, Some(name), |_| false)?;
        running::print_join_command(shared, &client, node).await?;
    }
    Ok(())
}

impl Changes {
    fn include(
        &mut self,
        machine: &Machine,
        args: &Args,
        config: &Config,
        own: &Node,
        is_member: impl Fn(&str) -> bool,
    ) -> Result<(), Error> {
        let listed = plan::listed(config, machine, args)?;
        let name = listed.map_or(&machine.name, |node| &node.name);
        let is_promoted = listed.is_some_and(|node| plan::is_promotion(node, args));
        if !is_member(name) {
            self.joining.push(name.clone());
        } else if !is_promoted {
            return Err(usage(format!("{name} has already joined")).hint(format!(
                "to replace its machine, first run `sudo reelmesh nodes rm {name}`"
            )));
        }

        if is_promoted {
            self.text = file::with_voter(&self.text, name);
            self.promoted.push(name.clone());
        } else if listed.is_none() {
            host::resolve(&machine.host)?;
            // A listed name that no longer resolves can't be the same machine.
            plan::check_new_address(config, machine, |name| {
                host::resolve(name).unwrap_or_default()
            })?;
            // The new machine's name may not be in DNS yet.
            let needs_ipv6 = host::needs_ipv6(std::slice::from_ref(machine)).unwrap_or(false);
            self.text
                .push_str(&file::added_node(args, machine, own, needs_ipv6)?);
            self.added.push(name.clone());
        }
        Ok(())
    }
}

fn report(shared: &Shared, host: &Host, before: &Config, after: &Config, changes: &Changes) {
    let path = host.config.display();
    for name in &changes.promoted {
        let text = format!(
            "Made {name} a voter in {path}. Change its role in the other nodes' files too."
        );
        say(shared, &text);
    }
    for name in &changes.added {
        let text =
            format!("Added {name} to {path}. Copy its [[node]] section to the other nodes' files.");
        say(shared, &text);
    }

    let added = after
        .nodes
        .iter()
        .filter(|it| changes.added.contains(&it.name));
    let mut notices: Vec<&str> = added
        .filter_map(|node| plan::notice_for_added(before, node))
        .collect();
    notices.dedup();
    for notice in notices {
        say(shared, notice);
    }
}
