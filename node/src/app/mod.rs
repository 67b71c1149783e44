//! Assembles a node: opens its stores and ports, and passes handles, keys and configuration to all
//! services.

mod announce;
mod api;
pub(crate) mod binary_upgrade;
mod contacts;
mod data_folder;
mod deliveries;
mod doctor;
mod identity;
mod in_place;
mod net;
mod preview;
pub(crate) mod recover;
mod reload;
pub(crate) mod restore;
mod services;
mod settings;
mod slots;
mod watches;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use anyhow::Context;
use coordinator::raft;
use data_folder::DataFolder;
pub(crate) use data_folder::TooNew;
pub(crate) use doctor::examine;
pub(crate) use identity::{JoinToken, found, join_only};
use identity::{identify, mark_log_created, raft_options};
use net::Net;
use node_base::config::{self, Config};
use node_base::local_socket::Socket;
use node_base::runtime::{Reading, now};
use node_core::auth::public_certificate::HTTP3;
use node_core::auth::{cdn_check, key_rotation, password};
use node_core::blob;
use node_core::cluster;
use node_core::edge;
use node_core::edge::Edge;
use node_core::node_status;
use node_core::node_status::sample::memory;
use node_core::origin::{Environment, Origin};
use node_core::telemetry::metrics;
use node_ingest::upload;
use protocol::cluster::node_status::PauseReason;
pub(crate) use restore::restore;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use services::Services;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tracing::{info, warn};
use transport::Threads;

/// Start options in addition to the machine's section of the configuration file.
#[derive(Debug, Clone, Default)]
pub(crate) struct Start {
    /// Path of the configuration file, which is read again on SIGHUP.
    pub file: Option<PathBuf>,
    /// Join token, for a machine that has not joined yet.
    pub token: Option<JoinToken>,
}

/// An assembled node.
#[derive(Debug)]
pub(crate) struct App {
    parts: Services,
    catalog: raft::Handle,
    file: Option<PathBuf>,
    /// Declared after the endpoint to outlive it: the catalogue is closed on these threads.
    _threads: Threads,
    /// Locks the data folder while the node runs, because two processes on it would corrupt it.
    _folder: DataFolder,
}

impl App {
    /// Opens all stores and ports of this node before any work starts.
    ///
    /// # Errors
    /// A port or the data folder is in use, the folder is damaged, the disk fails, or the cluster
    /// rejects this machine.
    #[expect(
        clippy::too_many_lines,
        reason = "a single list of all services, in order of start"
    )]
    pub(crate) async fn load(
        config: Config,
        node: config::Node,
        start: Start,
    ) -> anyhow::Result<Self> {
        allow_open_files();
        let listener = TcpListener::bind(node.http).await.with_context(|| {
            format!(
                "cannot listen on {} (node.http); check whether another node is running",
                node.http
            )
        })?;
        let acceptor = node_api::Acceptor::start(listener).context("cannot accept connections")?;
        let address = acceptor.address();
        // Open the socket together with the port, so that a CLI request during startup waits on
        // either one.
        let socket = Socket::open(address)
            .inspect_err(|error| {
                warn!(%error, "cannot open the socket for local commands: if tokens are required, none can be created on this machine");
            })
            .ok();
        let folder = DataFolder::open(&node.data_dir)?;
        let data_dir = folder.path().to_owned();
        restore::finish(&data_dir)?;
        let recorder = metrics::install().context("cannot start metrics")?;
        let identity = Arc::new(identify(&config, &node, &folder, start.token.as_ref()).await?);
        let net = Net::open(&identity, &node)?;

        let (client, trouble) =
            cluster::Client::new(net.pool(protocol::cluster::alpn::RAFT)?, identity.cluster());
        let has_all = node.catalogue == config::Catalogue::All;
        let (catalog, raft_service) = if has_all {
            let options = raft_options(&node, &folder, &identity, &net.threads)?;
            let opened = raft::open(options, client).await;
            let opened = opened.context("cannot open the catalogue")?;
            mark_log_created(&data_dir)?;
            opened
        } else {
            let options = raft::RemoteOptions {
                node: identity.node(),
                cluster: Some(identity.cluster()),
                clock: Arc::new(now),
                contacts: contacts::find(&data_dir, &config, &node),
                remember: contacts::remember(&data_dir),
            };
            raft::open_remote(options, client)
        };
        let peers = cluster::Peers {
            cluster: identity.cluster(),
            catalog: catalog.clone(),
        };
        // Without the catalogue, this node cannot know which originals in `blobs` count as
        // replicas. Originals fetched for its renders are removed once they are no longer needed.
        let originals = data_dir.join(if has_all { "blobs" } else { "fetched" });
        let blobs = blob::Store::open(originals).context("cannot open the originals")?;
        let reserve_bytes = config.limits.disk_reserve.as_bytes();
        let originals = blob::Fetcher::new(
            blobs.clone(),
            catalog.clone(),
            identity.cluster(),
            net.pool(protocol::cluster::alpn::BLOB)?,
            reserve_bytes,
        )
        .context("cannot open the originals")?;
        let origin = Origin::from_section(&config.origin, &data_dir, &environment)
            .context("cannot open the origin")?;
        let edge = Edge::open(origin.clone(), edge_options(&config, &data_dir))
            .context("cannot open the cache")?;
        let (replaced, installed) = watch::channel(None);
        let passwords = password::Passwords::default();
        let (vitals_service, vitals) = node_status::Service::new(node_status::Options {
            catalog: catalog.clone(),
            cluster: identity.cluster(),
            pool: net.pool(protocol::cluster::alpn::VITALS)?,
            data_dir: data_dir.clone(),
            reserve_bytes,
            link: originals.link(),
            speeds: originals.speeds(),
            cache: {
                let edge = edge.clone();
                Reading::new(move || {
                    let (memory, disk) = edge.used_bytes();
                    memory.saturating_add(disk)
                })
            },
            work: node.work,
            installed,
            wrong_passwords: {
                let passwords = passwords.clone();
                Reading::new(move || passwords.wrong())
            },
        });
        let others = upload::Peers {
            cluster: identity.cluster(),
            pool: net.pool(protocol::cluster::alpn::SPOOL)?,
            statuses: vitals.watch(),
            originals: originals.clone(),
            http_port: address.port(),
        };
        let uploads = upload::Handle::open_with_peers(
            Some(others),
            ingest_options(&config),
            upload::spool::Spool::open(data_dir.join("spool")).context("cannot open the spool")?,
            blobs.clone(),
            catalog.clone(),
        )
        .context("cannot read the unfinished uploads")?;

        let cores = std::thread::available_parallelism()
            .map_or(1, |n| u16::try_from(n.get()).unwrap_or(u16::MAX));
        let node = config::Node {
            slots: slots::bounded(node.slots, cores, memory::total_bytes()),
            ..node
        };
        let (early_videos, early) = node_render::preview::uploading::channel();
        let rendering = media_options(&config, &node, &data_dir, cores, vitals.rest());
        let rendering = node_render::Options {
            // A node without the catalogue accepts no uploads, so it has nothing to render early.
            early: if has_all {
                early.clone()
            } else {
                node_render::preview::uploading::Handle::none()
            },
            ..rendering
        };
        let notes =
            node_render::carry_comments::Service::new(&rendering, catalog.clone(), origin.clone())
                .context("cannot prepare the comparison of versions")?;
        let sounds =
            node_render::audio_sync::Service::new(&rendering, catalog.clone(), origin.clone())
                .context("cannot prepare the search for recorded sound")?;
        let so_far = rendering.so_far.clone();
        let (media_service, media) =
            node_render::Service::new(rendering.clone(), catalog.clone(), originals.clone())
                .context("cannot prepare rendering")?;
        let received = api::received_bytes(&uploads);
        let early_service = node_render::preview::uploading::Service::new(
            &rendering,
            catalog.clone(),
            media.progress(),
            received.clone(),
            preview::find(&uploads),
            early_videos,
        )
        .context("cannot prepare rendering")?;
        uploads.watch_statuses(vitals.watch());
        let mut router = net.router(&peers, &uploads, &vitals, &blobs, media.logs());

        let watches = watches::open(&config, &node, &data_dir, &uploads)?;
        let live = node_api::Live {
            uploads: received,
            jobs: media.progress(),
            vitals: vitals.watch(),
            watches: watches.iter().map(|(_, status)| status.clone()).collect(),
            early,
            so_far,
        };
        let made = edge.clone();
        let mut api = node_api::Api::new(
            catalog.clone(),
            edge,
            blobs.clone(),
            live,
            data_dir.clone(),
            config.auth.require_token,
        );
        api.metrics = Some(recorder);
        api.logs = node_render::job_log::Reader {
            logs: media.logs().clone(),
            catalog: catalog.clone(),
            peers: Some((identity.cluster(), net.pool(protocol::cluster::alpn::LOG)?)),
        };
        api::configure(&mut api, &config, &identity);
        api.originals = originals.clone();
        let parts = deliveries::Parts {
            data_dir: &data_dir,
            cluster: identity.cluster(),
            catalog: &catalog,
            origin: &origin,
            originals: &originals,
            statuses: vitals.watch(),
        };
        let deliveries = deliveries::open(&config, &node, &parts);
        api.delivery_folders = deliveries::paths(&config, &node);
        let told = deliveries.iter().map(|(_, told)| told.clone());
        api.warnings.extend(told);
        let parts = in_place::Parts {
            catalog: &catalog,
            originals: &originals,
            statuses: &vitals.watch(),
            environment: &environment,
        };
        let places = in_place::open(&config, &node, &parts).context("cannot open a bucket")?;
        let told = places.iter().map(|(_, told)| told.clone());
        api.warnings.extend(told);
        let mounted = in_place::names(&config, &node);
        let signing = api.delivery;
        let (cdn, warned) = watch::channel(Vec::new());
        api.warnings.push(warned);
        let (certificate, warned) = watch::channel(Vec::new());
        api.warnings.push(warned);
        let page_host = node.page_host();
        api.passwords = passwords.among(catalog.node(), vitals.watch());
        api.trouble = trouble;
        let sweeper = api.sweeping.sweeper.clone();
        let store = origin.clone();
        let publish = node_publish::Service::new(
            node_publish::Options {
                outbox: data_dir.join("outbox"),
                retired_grace: config.origin.retired_grace.into(),
                growing: config.origin.growing_playlists,
                keep: node_publish::OnWritten::new(move |key, bytes| made.keep(key, bytes)),
            },
            catalog.clone(),
            origin,
        );
        api.strangers = publish.strangers();
        let shared = config.shared();
        let (file, told) = watch::channel(start.file.is_some().then(|| shared.clone()));
        api.file = told;
        let settings = settings::Service {
            catalog: catalog.clone(),
            cluster: identity.cluster(),
            data_dir: data_dir.clone(),
            config: shared,
            path: start.file.clone(),
            file,
        };
        let (refused, told) = watch::channel(None);
        api.unannounced = told;
        let announce = announce::Service {
            catalog: catalog.clone(),
            refused,
            cores,
            abilities: media.abilities(),
            node,
        };
        let driver = raft::scheduling::Service::new(raft::scheduling::Options {
            catalog: catalog.clone(),
            statuses: vitals.watch(),
            clock: Arc::new(now),
        });
        let loopback = address.ip().is_loopback();
        let pages = node_api::upload::tus::router(uploads.clone());
        let routes = if has_all {
            node_api::router(
                api.clone(),
                pages,
                node_api::upload::quic::router(net.quic()?),
                loopback,
            )
        } else {
            node_api::server::thin_worker::router(api.clone())
        };
        let server = node_api::Server {
            acceptor,
            socket,
            api,
            routes: routes.clone(),
            tls: net.http_tls()?,
        };
        let public = net.public.clone();
        if public.is_some() {
            router = router.route(
                vec![HTTP3.to_vec()],
                Arc::new(node_api::server::h3::Server::new(routes)),
                net::PAGES_MAX,
            );
        }

        let mut parts = Services::of(has_all);
        let threads = net.threads.clone();
        // Start QUIC first so that it stops last: the other services use it to hand over their
        // work.
        parts.add("quic", |stop| router.run(net.endpoint, stop));
        parts.add("catalogue", |stop| raft_service.run(stop));
        parts.add("members", |stop| {
            cluster::members::run(catalog.clone(), stop)
        });
        let after = config.cluster.raise_level_after();
        parts.add("level", |stop| {
            cluster::format_level::run(catalog.clone(), after, stop)
        });
        parts.add("vitals", |stop| vitals_service.run(stop));
        parts.add("program", |stop| binary_upgrade::watch(replaced, stop));
        if config.cluster.restart_after_upgrade {
            let statuses = vitals.watch();
            parts.add("restarts", |stop| {
                cluster::restart::run(catalog.clone(), statuses, stop)
            });
        }
        parts.add("announce", |stop| announce.run(stop));
        parts.add("settings", |stop| settings.run(stop));
        parts.add("scheduler", |stop| driver.run(stop));
        parts.add("rules", |stop| {
            raft::proxy_rules::run(catalog.clone(), stop)
        });
        let held = originals.clone();
        parts.add("scrub", |stop| {
            blob::scrub::run(catalog.clone(), held, now, stop)
        });
        let held = blobs.clone();
        parts.add("found", |stop| {
            blob::register::run(catalog.clone(), held, stop)
        });
        // Originals that were on this disk before the node was created.
        let strangers = blob::gc::UnknownOriginals {
            folder: data_dir.join("found"),
            before: if has_all {
                identity::began_at(&data_dir)?
            } else {
                SystemTime::UNIX_EPOCH
            },
        };
        parts.add("originals", |stop| {
            blob::sweep::run(catalog.clone(), blobs, strangers, stop)
        });
        let statuses = vitals.watch();
        parts.add("copies", |stop| {
            blob::replicate::run(catalog.clone(), originals, statuses, now, stop)
        });
        let statuses = vitals.watch();
        parts.add("trash", |stop| {
            node_core::empty_trash::run(catalog.clone(), statuses, stop)
        });
        parts.add("uploads", |stop| upload::Service::new(uploads).run(stop));
        for (watch, _) in watches {
            parts.add("watch", |stop| watch.run(stop));
        }
        for (delivery, _) in deliveries {
            parts.add("deliver", |stop| delivery.run(stop));
        }
        for (place, _) in places {
            parts.add("in_place", |stop| place.run(stop));
        }
        parts.add("folders", |stop| {
            in_place::forget(catalog.clone(), mounted, stop)
        });
        parts.add("publish", |stop| publish.run(stop));
        let machines = config.nodes.iter();
        let machines = machines.flat_map(|node| [node.http.to_string(), node.quic.to_string()]);
        let private = config.notify.private_targets.iter();
        let private = private.map(|network| network.0);
        let sender =
            node_notify::Sender::new(catalog.clone(), machines.collect(), private.collect());
        let page = config.http.public_url.clone();
        parts.add("webhooks", |stop| {
            node_notify::run(catalog.clone(), sender, page, stop)
        });
        let mailer = mailer(&config, &environment);
        if mailer.is_none() && config.mail.address().is_some() {
            warn!("there is no mail without public_url under [http], since its links need it");
        }
        parts.add("mail", |stop| {
            node_notify::mail::Service::new(catalog.clone(), mailer).run(stop)
        });
        let kept_for = Some(config.limits.history.into());
        let kept_for = kept_for.filter(|span: &protocol::time::Span| span.as_millis() > 0);
        let old = store.clone();
        parts.add("history", |stop| {
            node_publish::audit_archive::run(catalog.clone(), old, kept_for, stop)
        });
        let (every, grace) = (config.origin.sweep_every, config.origin.sweep_grace);
        parts.add("sweep", |stop| {
            let catalog = catalog.clone();
            node_publish::sweep::regularly(
                sweeper,
                store,
                catalog,
                every.into(),
                grace.into(),
                stop,
            )
        });
        if let Some(public) = public {
            parts.add("certificate", |stop| {
                public.follow(page_host, now, certificate, stop)
            });
        }
        let purge = config.delivery.purge_command.clone();
        parts.add("purge", |stop| {
            node_publish::cdn_purge::run(catalog.clone(), purge, stop)
        });
        parts.add("keys", |stop| {
            key_rotation::keys(catalog.clone(), signing, now, stop)
        });
        parts.add("cdn", |stop| {
            cdn_check::run(catalog.clone(), signing, now, cdn, stop)
        });
        parts.add("media", |stop| media_service.run(stop));
        parts.add("early", |stop| early_service.run(stop));
        parts.add("notes", |stop| notes.run(stop));
        parts.add("recorded sound", |stop| sounds.run(stop));
        parts.add("http", |stop| server.run(stop));
        Ok(Self {
            parts,
            catalog,
            file: start.file,
            _threads: threads,
            _folder: folder,
        })
    }

    /// Runs until SIGINT or SIGTERM, or until the cluster wants this node to restart. SIGHUP
    /// applies the configuration file again.
    ///
    /// # Errors
    /// A service of the node failed.
    pub(crate) async fn run(self) -> anyhow::Result<Ended> {
        let mut terminate = signal(SignalKind::terminate()).context("cannot handle SIGTERM")?;
        let mut interrupt = signal(SignalKind::interrupt()).context("cannot handle SIGINT")?;
        let mut hang_up = signal(SignalKind::hangup()).context("cannot handle SIGHUP")?;
        let (catalog, file) = (self.catalog, self.file);
        let mut restarts = catalog.restarts();
        let mut ended = Ended::Stopped;
        let stop = async {
            let restart = async {
                let asked = match &mut restarts {
                    Some(asked) => asked.wait_for(|asked| *asked).await.is_ok(),
                    None => false,
                };
                if !asked {
                    std::future::pending::<()>().await;
                }
            };
            tokio::pin!(restart);
            loop {
                tokio::select! {
                    _ = terminate.recv() => {
                        info!("SIGTERM: stopping");
                        return;
                    }
                    _ = interrupt.recv() => {
                        info!("SIGINT: stopping");
                        return;
                    }
                    () = &mut restart => {
                        info!("restarting with the installed version");
                        ended = Ended::Restart;
                        return;
                    }
                    _ = hang_up.recv() => reload::apply_file(&catalog, file.as_deref()).await,
                }
            }
        };
        self.parts.run(stop).await?;
        Ok(ended)
    }
}

/// Why a node ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ended {
    Stopped,
    /// Restart into the newly installed binary.
    Restart,
}

/// Raises the limit of open files to the system's maximum. Each unfinished upload holds two and
/// each viewer one, and the usual limit of 1024 exists only for programs that call `select`.
fn allow_open_files() {
    let standing = getrlimit(Resource::Nofile);
    let wanted = Rlimit {
        current: standing.maximum,
        ..standing
    };
    if let Err(error) = setrlimit(Resource::Nofile, wanted) {
        warn!(%error, "cannot raise the limit of open files");
    }
}

/// An origin in a local folder needs neither a disk cache nor prefetching.
fn edge_options(config: &Config, data_dir: &Path) -> edge::Options {
    let delivery = &config.delivery;
    let near = config.origin.is_near();
    let budget_bytes = delivery.cache_disk.as_bytes();
    edge::Options {
        memory_bytes: delivery.cache_memory.as_bytes(),
        disk: (!near && budget_bytes > 0).then(|| edge::Disk {
            folder: data_dir.join("cache"),
            budget_bytes,
            reserve_bytes: config.limits.disk_reserve.as_bytes(),
        }),
        ahead: if near {
            0
        } else {
            usize::from(delivery.read_ahead)
        },
    }
}

fn ingest_options(config: &Config) -> upload::Options {
    upload::Options {
        size_max_bytes: config.limits.upload_size.as_bytes(),
        expiry: config.limits.upload_expiry.into(),
        filename_chars: config.limits.filename_chars,
        copies: config.ingest.copies,
        reserve_bytes: config.limits.disk_reserve.as_bytes(),
        // The web UI fails over to another node if its own goes down.
        cors_origins: (config.http.cors_origins.iter().cloned())
            .chain(config.nodes.iter().filter_map(config::Node::page_url))
            .chain(config.http.public_url.iter().map(ToString::to_string))
            .collect(),
        require_token: config.auth.require_token,
    }
}

fn media_options(
    config: &Config,
    node: &config::Node,
    data_dir: &Path,
    cores: u16,
    rest: watch::Receiver<Option<PauseReason>>,
) -> node_render::Options {
    let slots = node.slots.count(cores);
    let limits = node_render::sandbox::Limits {
        address_space_bytes: config.render.worker_memory.as_bytes(),
        ..node_render::sandbox::Limits::default()
    };
    node_render::Options {
        data_dir: data_dir.to_owned(),
        process: node_render::process::Options {
            program: PathBuf::from(binary_upgrade::OWN),
            registry: data_dir.join("gstreamer.registry"),
            enforcement: match config.render.sandbox {
                config::Sandbox::Strict => node_render::sandbox::Enforcement::Required,
                config::Sandbox::BestEffort => node_render::sandbox::Enforcement::BestEffort,
            },
            limits,
        },
        slots,
        threads: (cores / slots).max(1),
        disk_reserve_bytes: config.limits.disk_reserve.as_bytes(),
        stall: config.render.stall_timeout.into(),
        rest,
        yields: node.yields,
        hardware: config.render.hardware == config::Hardware::Auto,
        keep_location: config.render.keep_location,
        early: node_render::preview::uploading::Handle::none(),
        so_far: node_render::preview::rendering::Handle::default(),
    }
}

/// Creates the mailer if `cluster.toml` has a mail server and the web UI's public URL.
fn mailer(config: &Config, environment: Environment<'_>) -> Option<node_notify::Mailer> {
    let password = environment("REELMESH_MAIL_PASSWORD");
    node_notify::Mailer::new(&config.mail, password, config.http.public_url.as_ref())
}

/// Reads an environment variable; an empty one counts as unset.
fn environment(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
