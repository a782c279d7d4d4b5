// The program that rig/client_library.py describes, with go-zookeeper.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"
)

var (
	client   *zk.Conn
	open     = zk.WorldACL(zk.PermAll)
	reported sync.Map
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func announce(name string) error {
	_, err := client.Create("/holder", []byte(name), zk.FlagEphemeral, open)
	switch err {
	case zk.ErrConnectionClosed, zk.ErrNoServer:
		log.Print(err)
		return announce(name)
	case zk.ErrNodeExists:
		_, stat, readErr := client.Get("/holder")
		if readErr == nil && stat.EphemeralOwner == client.SessionID() {
			return nil
		}
	}
	return err
}

func report(child string) chan struct{} {
	channel, _ := reported.LoadOrStore(child, make(chan struct{}, 1))
	return channel.(chan struct{})
}

func watch() {
	for {
		children, _, changed, err := client.ChildrenW("/work")
		if err != nil {
			time.Sleep(time.Second)
			continue
		}
		for _, child := range children {
			select {
			case report(child) <- struct{}{}:
			default:
			}
		}
		<-changed
	}
}

func write(number string) error {
	if _, err := client.Create("/work/"+number, nil, 0, open); err != nil {
		return err
	}
	select {
	case <-report(number):
		return nil
	case <-time.After(30 * time.Second):
		return errors.New("the watch has not fired")
	}
}

func burst(count int) error {
	results := make(chan error, count)
	for range count {
		go func() {
			_, _, err := client.Get("/slow")
			results <- err
		}()
	}
	for range count {
		if err := <-results; err != nil {
			return err
		}
	}
	return nil
}

func run(command, argument string) (string, error) {
	switch command {
	case "write":
		return "", write(argument)
	case "read":
		children, _, err := client.Children("/work")
		return strings.Join(children, " "), err
	case "active":
		holder, _, err := client.Get("/holder")
		return string(holder), err
	default:
		count, _ := strconv.Atoi(argument)
		return "", burst(count)
	}
}

func dialer() zk.Dialer {
	caFile, certificateFile := os.Getenv("TROUPE_TLS_CA"), os.Getenv("TROUPE_TLS_CERTIFICATE")
	if caFile == "" {
		return net.DialTimeout
	}
	ca, err := os.ReadFile(caFile)
	must(err)
	certificate, err := tls.LoadX509KeyPair(certificateFile, certificateFile)
	must(err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{certificate}}
	config.RootCAs.AppendCertsFromPEM(ca)
	return func(network, address string, timeout time.Duration) (net.Conn, error) {
		return tls.DialWithDialer(&net.Dialer{Timeout: timeout}, network, address, config)
	}
}

func main() {
	var err error
	client, _, err = zk.Connect(strings.Split(os.Args[1], ","), 20*time.Second, zk.WithDialer(dialer()), zk.WithEventCallback(func(event zk.Event) {
		if event.State == zk.StateExpired {
			log.Fatal("the session has expired")
		}
	}))
	must(err)
	if name := os.Args[2]; name != "driver" {
		must(zk.NewLock(client, "/lock", open).Lock())
		must(announce(name))
		select {}
	}
	go watch()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		go func() {
			if result, err := run(words[1], words[2]); err != nil {
				fmt.Println(words[0], "error", err)
			} else {
				fmt.Println(words[0], "ok", result)
			}
		}()
	}
}
