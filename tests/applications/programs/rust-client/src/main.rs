//! The program that rig/client_library.py describes, with zookeeper-client.

use std::time::Duration;

use tokio::sync::{mpsc, watch};
use zookeeper_client::{Acls, Client, CreateMode, Error, LockPrefix, TlsOptions};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

async fn exit_with_session(client: Client) {
    let mut states = client.state_watcher();
    loop {
        let state = states.changed().await;
        eprintln!("the session is {state}");
        if state.is_terminated() {
            std::process::exit(3);
        }
    }
}

async fn announce(client: &Client, name: &str) -> Result<()> {
    loop {
        match client.create("/holder", name.as_bytes(), &CreateMode::Ephemeral.with_acls(Acls::anyone_all())).await {
            Ok(_) => return Ok(()),
            // The crate reports an error of its socket as a custom one.
            Err(error @ (Error::ConnectionLoss | Error::Custom(_))) => eprintln!("{error}"),
            Err(Error::NodeExists) if client.get_data("/holder").await?.1.ephemeral_owner == client.session_id().0 => return Ok(()),
            Err(error) => return Err(error.into()),
        }
    }
}

async fn watch_work(client: Client, reported: watch::Sender<Vec<String>>) {
    loop {
        match client.list_and_watch_children("/work").await {
            Ok((children, watcher)) => {
                reported.send_replace(children);
                watcher.changed().await;
            }
            Err(_) => tokio::time::sleep(Duration::from_secs(1)).await,
        }
    }
}

async fn run(client: Client, mut reported: watch::Receiver<Vec<String>>, command: &str, argument: &String) -> Result<String> {
    match command {
        "write" => {
            client.create(&format!("/work/{argument}"), b"", &CreateMode::Persistent.with_acls(Acls::anyone_all())).await?;
            tokio::time::timeout(Duration::from_secs(30), reported.wait_for(|children| children.contains(argument))).await??;
            Ok(String::new())
        }
        "read" => Ok(client.list_children("/work").await?.join(" ")),
        "active" => Ok(String::from_utf8(client.get_data("/holder").await?.0)?),
        _ => {
            let reads: Vec<_> = (0..argument.parse::<u32>()?).map(|_| client.get_data("/slow")).collect();
            for read in reads {
                read.await?;
            }
            Ok(String::new())
        }
    }
}

async fn connect(servers: &str) -> Result<Client> {
    let connector = Client::connector().with_session_timeout(Duration::from_secs(20));
    let Ok(ca_file) = std::env::var("TROUPE_TLS_CA") else {
        return Ok(connector.connect(servers).await?);
    };
    let identity = std::fs::read_to_string(std::env::var("TROUPE_TLS_CERTIFICATE")?)?;
    let tls = TlsOptions::new().with_pem_ca(&std::fs::read_to_string(ca_file)?)?.with_pem_identity(&identity, &identity)?;
    Ok(connector.with_tls(tls).secure_connect(servers).await?)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().collect();
    let client = connect(&arguments[1]).await?;
    tokio::spawn(exit_with_session(client.clone()));
    if arguments[2] != "driver" {
        let _lock = client.lock(LockPrefix::new_curator("/lock", "lock-")?, b"", Acls::anyone_all()).await?;
        announce(&client, &arguments[2]).await?;
        std::future::pending::<()>().await;
    }
    let (report, reported) = watch::channel(Vec::new());
    tokio::spawn(watch_work(client.clone(), report));
    let (send, mut lines) = mpsc::channel(16);
    std::thread::spawn(move || std::io::stdin().lines().map_while(|line| line.ok()).try_for_each(|line| send.blocking_send(line)));
    while let Some(line) = lines.recv().await {
        let (client, reported) = (client.clone(), reported.clone());
        tokio::spawn(async move {
            let words: Vec<String> = line.split(' ').map(String::from).collect();
            match run(client, reported, &words[1], &words[2]).await {
                Ok(result) => println!("{} ok {result}", words[0]),
                Err(error) => println!("{} error {error}", words[0]),
            }
        });
    }
    Ok(())
}
